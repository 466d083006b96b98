import { readSafetensors, writeSafetensors } from '../cluster/index.ts'
import {
  answersFor,
  byNameIn,
  ConfigError,
  classify,
  type Embed,
  isTableModel,
  LabError,
  openBackbone,
  pictureShapeOf,
  shortened,
  type TableModel,
  type TrainedModel,
} from '../engine/index.ts'
import { checkedPicture, scaledPicture, tableOfRows, wrong } from './data.ts'
import type { Environment } from './environment.ts'
import type { Model } from './tabswarm.d.ts'

export const modelFrom = (trained: TrainedModel, environment: Environment): Model => ({
  async predict(input) {
    if (isTableModel(trained)) return predictRow(trained, input)
    const shape = pictureShapeOf(trained)
    const picture = scaledPicture(checkedPicture(input, 'input'), shape)
    return classOf(trained, await classify(trained, trained.rowsFrom ? await (await backboneIn(environment))(picture, shape) : picture))
  },
  toFile: () => writeSafetensors(trained),
})

/** Stays open, because opening it takes longer than looking at a picture. */
let backbone: Promise<Embed> | null = null

function backboneIn({ loadBackbone }: Environment): Promise<Embed> {
  backbone ??= loadBackbone().then(openBackbone)
  backbone.catch(() => (backbone = null))
  return backbone
}

async function predictRow(trained: TableModel, input: unknown): ReturnType<Model['predict']> {
  const row = tableOfRows([input], () => 'input')
  const { columns } = trained.layout
  const find = byNameIn(columns)
  // A column that the model does not use is no mistake, but a row with none of its columns is.
  if (!row.columns.some(({ name }) => find(name)))
    throw wrong('input', input, `a row with the columns ${shortened(columns.map(({ name }) => name).join(', '))}`)
  for (const { name, kind } of row.columns) {
    const wanted = find(name)?.kind
    if (wanted && wanted !== 'category' && kind !== 'text' && kind !== wanted)
      throw wrong(`input[${JSON.stringify(name)}]`, (input as Record<string, unknown>)[name], `a ${wanted}`)
  }
  const [answer] = await answersFor(trained, row)
  return 'number' in answer ? { value: answer.number, probabilities: {} } : classOf(trained, answer.probabilities)
}

function classOf({ classNames }: TrainedModel, all: Float32Array | number[]) {
  const probabilities = Object.fromEntries(classNames.map((name, label) => [name, all[label]]))
  return { value: classNames[all.indexOf(Math.max(...all))], probabilities }
}

/** @throws ConfigError */
export function readModelFile(file: unknown): TrainedModel {
  if (!(file instanceof ArrayBuffer || file instanceof Uint8Array))
    throw wrong('file', file, 'the bytes of a file, as a Uint8Array or an ArrayBuffer')
  try {
    return readSafetensors(file instanceof ArrayBuffer ? new Uint8Array(file) : file)
  } catch (error) {
    throw error instanceof LabError ? new ConfigError([{ field: 'file', message: error.message }]) : error
  }
}
