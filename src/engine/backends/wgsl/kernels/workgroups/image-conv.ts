/*
 * WGSL for a convolution whose workgroup computes a few channels of a whole image, so that
 * GroupNorm can go on with the result in registers (../../kernel.ts explains the names in shaders).
 * Each lane computes a column of 8 pixels, and such 8 rows are a *band*. The input is staged in
 * shared memory in *chunks* of a few channels, as [row within its band, cell], where a *cell* is a
 * band and a padded column.
 *
 * In the shader, a0, a1, ... and b0, b1, ... are the pixels and weights that a lane prefetches for
 * the next chunk.
 */

import {
  type ConvShape,
  countConvFlops,
  isPlainConv,
  type Region,
} from '../../../../plan/operations.ts'
import { arrayType, type Kernel, repeatLines } from '../../kernel.ts'

/** The number of neighboring pixels in a column that a lane computes. */
const PIXELS_PER_LANE = 8
const MIN_LANES = 64
/**
 * Shared memory for pixels and weights. Every device has 16,384 bytes, and the normalization needs
 * the rest.
 */
const MAX_SHARED_BYTES = 12_000

/** What a workgroup convolves: one image, for which it computes a few vectors of four channels. */
export interface ImageConv {
  shape: ConvShape
  input: Region
  /** offset in the parameter vector */
  weight: number
  /** 1 for the convolution itself, and -1 for the gradient of its input, as in conv.ts. */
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
  { shape, input, weight: weightOffset, direction }: ImageConv,
  vectors: number,
  resultName: string,
  maxLanes: number,
) {
  const { kernel, pad } = shape
  const outputSize = { height: shape.outHeight, width: shape.outWidth, channels: shape.outChannels }
  const [source, target] = direction === 1 ? [shape, outputSize] : [outputSize, shape]
  const lanes = (target.height / PIXELS_PER_LANE) * target.width * vectors
  const isDividedByStride =
    shape.height === outputSize.height * shape.stride &&
    shape.width === outputSize.width * shape.stride
  // Kernels of 1x1 and 3x3 that keep or halve the size of the image.
  if (
    !isPlainConv(shape) ||
    !isDividedByStride ||
    kernel !== 2 * pad + 1 ||
    pad > 1 ||
    shape.stride > 2
  )
    return null
  if (target.height % PIXELS_PER_LANE !== 0 || lanes % MIN_LANES !== 0 || lanes > maxLanes)
    return null

  // A 1x1 kernel never sees the pixels that its stride skips, so they are not loaded.
  const loadStride = direction === 1 && kernel === 1 ? shape.stride : 1
  const [stride, height, width] = [
    shape.stride / loadStride,
    source.height / loadStride,
    source.width / loadStride,
  ]
  const paddedWidth = width + 2
  const bytesPerChannel = 4 * height * paddedWidth + 16 * kernel * kernel * vectors
  const chunkChannels = [4, 2, 1].find(
    (chunkChannels) =>
      source.channels % chunkChannels === 0 && chunkChannels * bytesPerChannel <= MAX_SHARED_BYTES,
  )
  if (!chunkChannels) return null
  const type = chunkChannels === 1 ? 'f32' : (`vec${chunkChannels}f` as 'vec2f' | 'vec4f')
  const chunks = source.channels / chunkChannels
  /** number of rows of the input for each band of the result */
  const bandRows = direction === 1 ? PIXELS_PER_LANE * stride : PIXELS_PER_LANE / stride
  const cells = (height / bandRows) * paddedWidth
  const [pixelCount, weightVectorCount] = [
    height * width,
    kernel * kernel * chunkChannels * vectors,
  ]

  /**
   * the products of one column of the kernel, each with the row of the input that it takes, counted
   * from the band's first
   */
  const products = Array.from({ length: kernel * PIXELS_PER_LANE }, (_, i) => {
    const [ky, p] = [Math.floor(i / PIXELS_PER_LANE), i % PIXELS_PER_LANE]
    return { ky, p, row: direction === 1 ? p * stride + ky - pad : (p + pad - ky) / stride }
  }).filter(({ row }) => Number.isInteger(row))
  const rows = [...new Set(products.map(({ row }) => row))].sort((a, b) => a - b)
  // Above the first band and below the last one, a lane reads the zero at the end of a row.
  const locateCell = (row: number) => {
    if (row < 0) return `max(cell - ${paddedWidth}, 0)`
    return row < bandRows ? 'cell' : `min(cell + ${paddedWidth}, ${cells - 1})`
  }
  const selectChannel = (value: string, k: number) =>
    chunkChannels === 1 ? value : `${value}.${'xyzw'[k]}`

  /**
   * Divides `count` items among the lanes.
   * @param isGuarded whether lanes without an item skip their line
   */
  const distributeOverLanes = (
    count: number,
    line: (j: number, index: string) => string,
    isGuarded = true,
  ) =>
    repeatLines(Math.ceil(count / lanes), (j) => {
      const index = `(lane + ${j * lanes})`
      return !isGuarded || (j + 1) * lanes <= count
        ? line(j, index)
        : `if (${index} < ${count}) {\n${line(j, index)}\n}`
    })
  /**
   * Declares a pixel that the lane loads: its value, where that comes from, and where it goes in
   * shared memory.
   */
  const declarePixel = (j: number, index: string) => {
    const [row, column] = [`${index} / ${width}`, `${index} % ${width}`]
    return `var a${j}: ${type};
let pixel${j} = ((n * ${source.height} + ${row} * ${loadStride}) * ${source.width} + ${column} * ${loadStride}) * ${chunks};
let pixelTo${j} = vec2i(${row} % ${bandRows}, ${row} / ${bandRows} * ${paddedWidth} + ${column} + 1);`
  }
  /**
   * Does the same for the weights of a vector, at one tap and one of the first channels of the
   * input.
   */
  const declareWeight = (j: number, index: string) => {
    // `inner` is the channel that is summed over, and `outer` the first of four channels of the
    // result.
    const [tap, inner, outer] = [
      `${index} / ${chunkChannels * vectors}`,
      `${index} / ${vectors} % ${chunkChannels}`,
      `(begin + ${index} % ${vectors} * 4)`,
    ]
    const [row, column] = direction === 1 ? [inner, outer] : [outer, inner]
    return `var b${j}: vec4f;
let weight${j} = g.weight + (${tap} * ${shape.channels} + ${row}) * ${shape.outChannels} + ${column};
let weightTo${j} = vec2i(${tap} / ${kernel} * ${chunkChannels} + ${inner}, ${tap} % ${kernel} * ${vectors} + ${index} % ${vectors});`
  }
  const [innerStride, outerStride] =
    direction === 1 ? [shape.outChannels, 1] : [1, shape.outChannels]
  const prefetch = (chunk: string) => `{
let chunk = ${chunk};
${distributeOverLanes(pixelCount, (j) => `a${j} = load_input(pixel${j} + chunk);`)}
${distributeOverLanes(weightVectorCount, (j) => `b${j} = vec4f(${[0, 1, 2, 3].map((c) => `load_parameters(weight${j} + chunk * ${chunkChannels * innerStride} + ${c * outerStride})`).join(', ')});`)}
}`
  // With a stride, a pixel gets its gradient through every second column of the kernel.
  const [firstColumn, columnStep] =
    direction === 1 ? ['0', 1] : [`(column + ${pad}) % ${stride}`, stride]

  return {
    lanes,
    /**
     * These three give a lane's pixels: their number, WGSL for the first one's position, and the
     * distance to the next.
     */
    held: PIXELS_PER_LANE,
    first: `lane / ${vectors * target.width} * ${PIXELS_PER_LANE * target.width} + lane / ${vectors} % ${target.width}`,
    positionStride: target.width,
    buffers: {
      input: { memory: input, type },
      parameters: { memory: 'parameters', type: 'f32' },
    } satisfies Kernel['buffers'],
    // If the kernel's width were a constant, compilers would unroll the loop to three times the
    // code, for which some need seconds.
    integers: { weight: weightOffset, chunks, kernel },
    shared: {
      image: arrayType(type, bandRows, cells),
      weights: arrayType('vec4f', kernel * chunkChannels, kernel * vectors),
    },
    flops: countConvFlops(shape),
    loops: [chunks, Math.ceil(kernel / columnStep)],
    body: `
let begin = (vector - lane % ${vectors}) * 4;
// Compilers would compute these positions in each round. WGSL fills shared memory with zeros at the start.
let column = lane / ${vectors} % ${target.width};
let corner = lane / ${vectors * target.width} * ${paddedWidth} + 1;
${distributeOverLanes(pixelCount, declarePixel, false)}
${distributeOverLanes(weightVectorCount, declareWeight, false)}
${repeatLines(PIXELS_PER_LANE, (p) => `var ${resultName}${p} = vec4f();`)}
${prefetch('0')}
for (var done = 0; done < g.chunks; done++) {
workgroupBarrier();
${distributeOverLanes(pixelCount, (j) => `image[pixelTo${j}.x][pixelTo${j}.y] = a${j};`)}
${distributeOverLanes(weightVectorCount, (j) => `weights[weightTo${j}.x][weightTo${j}.y] = b${j};`)}
workgroupBarrier();
${prefetch('min(done + 1, g.chunks - 1)')}
for (var kx = ${firstColumn}; kx < g.kernel; kx += ${columnStep}) {
let cell = corner + ${direction === 1 ? `column * ${stride} + kx - ${pad}` : `((column + ${pad} - kx) >> ${stride - 1})`};
${rows.map((row) => `let v${row + 1} = image[${(row + bandRows) % bandRows}][${locateCell(row)}];`).join('\n')}
${repeatLines(kernel * chunkChannels, (w) => {
  const sums = products.filter(({ ky }) => ky === Math.floor(w / chunkChannels))
  return `let w${w} = weights[${w}][kx * ${vectors} + lane % ${vectors}];
${sums.map(({ p, row }) => `${resultName}${p} += ${selectChannel(`v${row + 1}`, w % chunkChannels)} * w${w};`).join('\n')}`
})}
}
}`,
  }
}

export type ConvolvedImage = NonNullable<ReturnType<typeof convolveImage>>
