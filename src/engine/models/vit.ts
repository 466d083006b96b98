import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

const WIDTH = 192
const HEADS = 12
const MLP_WIDTH = 384
const BLOCKS = 4
const PATCH_SIZE = 4
/** The shift of shifted patch tokenization in pixels: half a patch. */
const PATCH_SHIFT = 2

/**
 * The small vision transformer of Lee et al., "Vision Transformer for Small-Size Datasets" (2021),
 * without dropout. It has 1,210,186 parameters for 10 classes. `forSmallData` adds the paper's two
 * changes, shifted patch tokenization and locality self-attention: 1,247,578 parameters. Layers and
 * parameters have the order of the reference model cases.
 */
export function vit(
  name: string,
  forSmallData: boolean,
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const builder = new ModelBuilder(imageShape, extras)
  const zeroInit: Init = { kind: 'constant', value: 0 }
  /** Weights are normal with std sqrt(2 / (in + out)) (Glorot), as in the authors' code. */
  const dense = (layerName: string, x: Wire, out: number, bias: Init | null = zeroInit) => {
    const inputWidth = builder.shapeOf(x).at(-1) as number
    return builder.dense(layerName, x, out, {
      weight: { kind: 'normal', std: Math.sqrt(2 / (inputWidth + out)) },
      bias,
    })
  }

  let x = builder.patches('patches', builder.input, {
    size: PATCH_SIZE,
    shift: forSmallData ? PATCH_SHIFT : 0,
  })
  if (forSmallData) x = builder.layerNorm('patch.norm', x)
  x = builder.tokens('embedding', dense('patch.dense', x, WIDTH))
  for (let i = 0; i < BLOCKS; i++) {
    const block = `block${i}`
    let h = dense(`${block}.attention.qkv`, builder.layerNorm(`${block}.norm1`, x), 3 * WIDTH, null)
    const temperature = forSmallData ? `${block}.attention.temperature` : null
    h = builder.attention(`${block}.attention.heads`, h, {
      heads: HEADS,
      temperature,
      mask: forSmallData ? 'self' : 'none',
    })
    x = builder.add(`${block}.attention`, x, dense(`${block}.attention.out`, h, WIDTH))
    h = dense(`${block}.mlp.dense1`, builder.layerNorm(`${block}.norm2`, x), MLP_WIDTH)
    h = dense(`${block}.mlp.dense2`, builder.gelu(`${block}.mlp.gelu`, h), WIDTH)
    x = builder.add(block, x, h)
  }
  x = builder.layerNorm('norm', builder.firstToken('class', x))
  dense('head', x, classes)
  return builder.build(name)
}
