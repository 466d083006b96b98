/*
 * A convolution that can go on computing with its own result, because one group of threads has the
 * whole image. This saves writing the result and reading it again.
 */

import { type ConvShape, convFlops, isPlain, type Region } from '../../../../plan/operations.ts'
import { arrayOf, type Kernel, lines } from '../../kernel.ts'

/**
 * number of neighboring pixels in a column that a lane computes; the rows that they are in are a
 * band
 */
const PIXELS = 8
const MIN_LANES = 64
/**
 * Shared memory for pixels and weights. Every device has 16,384 bytes, and the normalization needs
 * the rest.
 */
const MAX_BYTES = 12_000

/** What a workgroup convolves: one image, for which it computes a few vectors of four channels. */
export interface ImageConv {
  shape: ConvShape
  input: Region
  /** offset in the parameter vector */
  weight: number
  /** as in conv.ts: 1, or -1 for the gradient of the input */
  direction: 1 | -1
}

/**
 * A convolution in which each workgroup sees a whole image, so that it can use the result before
 * writing it: `<name>0`, `<name>1`, ... are the pixels of a lane. Shared memory has a few channels
 * of the image at a time, with a zero at both ends of each row, while the next ones are being
 * loaded. The body needs `n`, the image, and `vector`, the lane's first vector among all channels.
 * @param vectors number of vectors of a pixel that the workgroup computes
 * @returns null for shapes that cannot be divided evenly, or are too large
 */
export function convolveImage(
  { shape, input, weight, direction }: ImageConv,
  vectors: number,
  name: string,
  mostLanes: number,
) {
  const { kernel, pad } = shape
  const outside = { height: shape.outHeight, width: shape.outWidth, channels: shape.outChannels }
  const [from, to] = direction === 1 ? [shape, outside] : [outside, shape]
  const lanes = (to.height / PIXELS) * to.width * vectors
  const even =
    shape.height === outside.height * shape.stride && shape.width === outside.width * shape.stride
  // Kernels of 1x1 and 3x3 that keep or halve the size of the image.
  if (!isPlain(shape) || !even || kernel !== 2 * pad + 1 || pad > 1 || shape.stride > 2) return null
  if (to.height % PIXELS !== 0 || lanes % MIN_LANES !== 0 || lanes > mostLanes) return null

  // A 1x1 kernel never sees the pixels that its stride skips, so they are not loaded.
  const skip = direction === 1 && kernel === 1 ? shape.stride : 1
  const [stride, height, width] = [shape.stride / skip, from.height / skip, from.width / skip]
  const wide = width + 2
  const bytesOfChannel = 4 * height * wide + 16 * kernel * kernel * vectors
  const depth = [4, 2, 1].find(
    (depth) => from.channels % depth === 0 && depth * bytesOfChannel <= MAX_BYTES,
  )
  if (!depth) return null
  const as = depth === 1 ? 'f32' : (`vec${depth}f` as 'vec2f' | 'vec4f')
  const chunks = from.channels / depth
  /** number of rows of the input for each band of the result */
  const band = direction === 1 ? PIXELS * stride : PIXELS / stride
  const cells = (height / band) * wide
  const [pixels, weights] = [height * width, kernel * kernel * depth * vectors]

  /**
   * the products of one column of the kernel, each with the row of the input that it takes, counted
   * from the band's first
   */
  const products = Array.from({ length: kernel * PIXELS }, (_, i) => {
    const [ky, p] = [Math.floor(i / PIXELS), i % PIXELS]
    return { ky, p, row: direction === 1 ? p * stride + ky - pad : (p + pad - ky) / stride }
  }).filter(({ row }) => Number.isInteger(row))
  const rows = [...new Set(products.map(({ row }) => row))].sort((a, b) => a - b)
  // Above the first band and below the last one, a lane reads the zero at the end of a row.
  const cellOf = (row: number) =>
    row < 0 ? `max(cell - ${wide}, 0)` : row < band ? 'cell' : `min(cell + ${wide}, ${cells - 1})`
  const part = (value: string, k: number) => (depth === 1 ? value : `${value}.${'xyzw'[k]}`)

  /**
   * Divides `count` items among the lanes.
   * @param checked whether lanes without an item skip their line
   */
  const share = (count: number, line: (j: number, index: string) => string, checked = true) =>
    lines(Math.ceil(count / lanes), (j) => {
      const index = `(lane + ${j * lanes})`
      return !checked || (j + 1) * lanes <= count
        ? line(j, index)
        : `if (${index} < ${count}) {\n${line(j, index)}\n}`
    })
  /**
   * Declares a pixel that the lane loads: its value, where that comes from, and where it goes in
   * shared memory.
   */
  const ownPixel = (j: number, index: string) => {
    const [row, column] = [`${index} / ${width}`, `${index} % ${width}`]
    return `var a${j}: ${as};
let pixel${j} = ((n * ${from.height} + ${row} * ${skip}) * ${from.width} + ${column} * ${skip}) * ${chunks};
let pixelTo${j} = vec2i(${row} % ${band}, ${row} / ${band} * ${wide} + ${column} + 1);`
  }
  /**
   * Does the same for the weights of a vector, at one tap and one of the first channels of the
   * input.
   */
  const ownWeight = (j: number, index: string) => {
    const [tap, inner, outer] = [
      `${index} / ${depth * vectors}`,
      `${index} / ${vectors} % ${depth}`,
      `(begin + ${index} % ${vectors} * 4)`,
    ]
    const [row, column] = direction === 1 ? [inner, outer] : [outer, inner]
    return `var b${j}: vec4f;
let weight${j} = g.weight + (${tap} * ${shape.channels} + ${row}) * ${shape.outChannels} + ${column};
let weightTo${j} = vec2i(${tap} / ${kernel} * ${depth} + ${inner}, ${tap} % ${kernel} * ${vectors} + ${index} % ${vectors});`
  }
  const [nextInner, nextOuter] = direction === 1 ? [shape.outChannels, 1] : [1, shape.outChannels]
  const fetch = (chunk: string) => `{
let chunk = ${chunk};
${share(pixels, (j) => `a${j} = load_input(pixel${j} + chunk);`)}
${share(weights, (j) => `b${j} = vec4f(${[0, 1, 2, 3].map((c) => `load_parameters(weight${j} + chunk * ${depth * nextInner} + ${c * nextOuter})`).join(', ')});`)}
}`
  // With a stride, a pixel gets its gradient through every second column of the kernel.
  const [firstColumn, nextColumn] =
    direction === 1 ? ['0', 1] : [`(column + ${pad}) % ${stride}`, stride]

  return {
    lanes,
    held: PIXELS,
    first: `lane / ${vectors * to.width} * ${PIXELS * to.width} + lane / ${vectors} % ${to.width}`,
    apart: to.width,
    buffers: {
      input: { at: input, as },
      parameters: { at: 'parameters', as: 'f32' },
    } satisfies Kernel['buffers'],
    // If the kernel's width were a constant, compilers would unroll the loop to three times the
    // code, for which some need seconds.
    integers: { weight, chunks, kernel },
    shared: {
      image: arrayOf(as, band, cells),
      weights: arrayOf('vec4f', kernel * depth, kernel * vectors),
    },
    flops: convFlops(shape),
    loops: [chunks, Math.ceil(kernel / nextColumn)],
    body: `
let begin = (vector - lane % ${vectors}) * 4;
// Compilers would compute these positions in each round. WGSL fills shared memory with zeros at the start.
let column = lane / ${vectors} % ${to.width};
let corner = lane / ${vectors * to.width} * ${wide} + 1;
${share(pixels, ownPixel, false)}
${share(weights, ownWeight, false)}
${lines(PIXELS, (p) => `var ${name}${p} = vec4f();`)}
${fetch('0')}
for (var done = 0; done < g.chunks; done++) {
workgroupBarrier();
${share(pixels, (j) => `image[pixelTo${j}.x][pixelTo${j}.y] = a${j};`)}
${share(weights, (j) => `weights[weightTo${j}.x][weightTo${j}.y] = b${j};`)}
workgroupBarrier();
${fetch('min(done + 1, g.chunks - 1)')}
for (var kx = ${firstColumn}; kx < g.kernel; kx += ${nextColumn}) {
let cell = corner + ${direction === 1 ? `column * ${stride} + kx - ${pad}` : `((column + ${pad} - kx) >> ${stride - 1})`};
${rows.map((row) => `let v${row + 1} = image[${(row + band) % band}][${cellOf(row)}];`).join('\n')}
${lines(kernel * depth, (w) => {
  const sums = products.filter(({ ky }) => ky === Math.floor(w / depth))
  return `let w${w} = weights[${w}][kx * ${vectors} + lane % ${vectors}];
${sums.map(({ p, row }) => `${name}${p} += ${part(`v${row + 1}`, w % depth)} * w${w};`).join('\n')}`
})}
}
}`,
  }
}

export type ConvolvedImage = NonNullable<ReturnType<typeof convolveImage>>
