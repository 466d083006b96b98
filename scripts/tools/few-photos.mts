/**
 * Compares “Teach it together” with and without the backbone: on a few photos of CIFAR-100, and on
 * drawings. npx tsx scripts/tools/few-photos.mts [photos | drawings]
 */

import { ensureBackbone } from '../../src/cli/datasets/backbone.ts'
import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import { simulate, toTrainedModel } from '../../src/cluster/index.ts'
import {
  chooseBackend,
  computeMean,
  type Examples,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type RunConfigInput,
  randomStream,
  shuffle,
  sum,
} from '../../src/engine/index.ts'
import { type EmbedAll, openEmbedder } from '../../src/extras/own-data/embeddings/embeddings.ts'
import {
  getStoredImageShape,
  resizeStoredImage,
} from '../../src/extras/own-data/images/own-images.ts'
import { rasterizeStrokes, type Stroke } from '../../src/extras/own-data/images/pen.ts'
import { classify } from '../../src/extras/own-data/inference/classify.ts'
import { ownDataSource } from '../../src/extras/own-data/loader/index.ts'
import { sketchGenerators } from '../../src/extras/own-data/page/images/drawings.ts'
import {
  buildLinearProbeSettings,
  buildScratchSettings,
} from '../../src/extras/own-data/page/images/teaching-settings.ts'
import { partitionExamples as dealPool } from '../../src/extras/own-data/pipeline/partition-examples.ts'

const DRAWS = 5
const MAX_TAUGHT = 20
/** pictures of each class that are never taught */
const TESTED = 40
/** how far an unsteady hand is off, as a share of the paper */
const SHAKE = 0.04

const [only] = process.argv.slice(2)
if (![undefined, 'photos', 'drawings'].includes(only))
  throw new Error(`got ${only}; allowed: photos, drawings`)

const dataset = await ensureDataset('cifar100')
const backend = await openBackend(await chooseBackend('simd'))
const { classNames, trainClassCounts } = dataset.manifest

/** Pictures by class. */
type Pictures = Uint8Array[][]

await measure(openEmbedder({}, { loadBackbone: ensureBackbone }, 0).embed)

async function measure(rowsOf: EmbedAll): Promise<void> {
  await timeLooking(rowsOf)
  for (const things of only === 'drawings' ? [] : [['bicycle', 'orange', 'rabbit'], null])
    for (const count of [5, 10, 20])
      await compare(
        `${things?.join(', ') ?? 'three random classes'}, ${count} photos each`,
        rowsOf,
        async (seed) => {
          const names = things ?? shuffled(classNames, seed).slice(0, 3)
          const photos = await Promise.all(
            names.map(async (name) => shuffled(await photosOf(name), seed)),
          )
          const taught = labeled(photos.map((own) => own.slice(0, count)))
          // Each worker needs five pictures.
          const settings = { workers: Math.min(4, (3 * count) / 5), alpha: 0.1, seed }
          const deal = (config: RunConfig) =>
            dealPool({ parts: [taught(config)], areShards: false }, config).shards
          return {
            settings,
            deal,
            tested: photos.map((own) => own.slice(MAX_TAUGHT, MAX_TAUGHT + TESTED)),
          }
        },
      )
  for (const others of only === 'photos' ? [] : (['people', 'friends'] as const))
    await compare(
      `fish, sun and house, drawn by an unsteady hand and two ${others}`,
      rowsOf,
      async (seed) => {
        const drawn = (name: string, count: number, shake: number, use: string) =>
          drawings(name, count, shake, randomStream(seed, use, name))
        const [count, sun, house] = others === 'friends' ? [20, 0, 0] : [10, SHAKE / 4, SHAKE / 2]
        const own = [
          drawn('Fish', others === 'friends' ? 5 : count, SHAKE, 'own'),
          drawn('Sun', count, sun, 'own'),
          drawn('House', count, house, 'own'),
        ]
        const deal = (config: RunConfig) =>
          own.map((_, worker) =>
            labeled(own.map((some, label) => (label === worker ? some : [])))(config),
          )
        return {
          settings: { workers: 3, seed },
          deal,
          tested: Object.keys(sketchGenerators).map((name) => drawn(name, 10, SHAKE, 'test')),
        }
      },
    )
}
process.exit()

async function timeLooking(rowsOf: EmbedAll): Promise<void> {
  const { imageShape } = dataset.manifest
  await rowsOf(await dataset.testImages(5), imageShape)
  const before = process.cpuUsage()
  await rowsOf(await dataset.testImages(55), imageShape)
  console.log(`${(process.cpuUsage(before).user / 50_000).toFixed(0)} ms of one core for a photo`)
}

function shuffled<T>(all: readonly T[], seed: number): T[] {
  return shuffle([...all.keys()], randomStream(seed, 'choice')).map((i) => all[i])
}

async function photosOf(name: string): Promise<Uint8Array[]> {
  const label = classNames.indexOf(name)
  const count = Math.min(trainClassCounts[label], MAX_TAUGHT + TESTED)
  const bytes = await dataset.trainImages(sum(trainClassCounts.slice(0, label)), count)
  return Array.from({ length: count }, (_, i) =>
    bytes.subarray((i * bytes.length) / count, ((i + 1) * bytes.length) / count),
  )
}

/** The lab's own drawings. A hand that shakes also draws smaller, and leans them. */
function drawings(
  name: string,
  count: number,
  shake: number,
  stream: ReturnType<typeof randomStream>,
): Uint8Array[] {
  const off = () => shake * (2 * stream.uniform() - 1)
  return Array.from({ length: count }, () => {
    const [size, lean] = [1 - Math.abs(10 * off()), 5 * off()]
    const moved = ([x, y]: Stroke[number]): Stroke[number] => [
      0.5 + size * (x - 0.5 + lean * (y - 0.5)) + off(),
      0.5 + size * (y - 0.5) + off(),
    ]
    return rasterizeStrokes(
      sketchGenerators[name](() => stream.uniform()).map((line) => line.map(moved)),
      64,
    )
  })
}

function labeled(pictures: Pictures): (config: RunConfig) => Examples {
  return ({ imageSize }) => ({
    images: new Uint8Array(
      Buffer.concat(pictures.flat().map((picture) => resizeStoredImage(picture, imageSize))),
    ),
    labels: Uint8Array.from(pictures.flatMap((own, label) => own.map(() => label))),
  })
}

interface Task {
  settings: RunConfigInput & { workers: number }
  deal(config: RunConfig): Examples[]
  tested: Pictures
}

async function compare(
  title: string,
  rowsOf: EmbedAll,
  taskOf: (seed: number) => Promise<Task>,
): Promise<void> {
  const accuracies: number[][] = [[], []]
  for (let seed = 0; seed < DRAWS; seed++) {
    const task = await taskOf(seed)
    const { settings, tested } = task
    const run = [['a', 'b', 'c'], settings.workers, 100 * Number(settings.workers)] as [
      string[],
      number,
      number,
    ]
    const [side] = getStoredImageShape(tested[0][0])
    const inputs = [
      { ...buildLinearProbeSettings(...run), imageSize: side },
      buildScratchSettings(...run),
    ]
    for (const [i, input] of inputs.entries())
      accuracies[i].push(
        await accuracyOf(
          parseRunConfig({ ...input, ...settings, evaluateEvery: 0, backend: 'simd' }),
          task,
          rowsOf,
        ),
      )
  }
  const [photos, scratch] = accuracies.map(
    (all) => `${computeMean(all).toFixed(1)} % (worst ${Math.min(...all).toFixed(0)})`,
  )
  console.log(`${title}: ${photos} with the pretrained backbone, ${scratch} from scratch`)
}

/**
 * Trains the workers together, and returns the percentage of other pictures that their model gets
 * right.
 */
async function accuracyOf(
  config: RunConfig,
  { deal, tested }: Task,
  rowsOf: EmbedAll,
): Promise<number> {
  const withItsRows = async (some: Examples): Promise<Examples> =>
    config.startFrom === 'backbone'
      ? {
          ...some,
          embeddings: await rowsOf(some.images, [config.imageSize, config.imageSize, 3]),
        }
      : some
  const brought: Examples[] = []
  for (const own of deal(config)) brought.push(await withItsRows(own))
  let weights: Float32Array | null = null
  await simulate({
    run: 'few-photos',
    config,
    backend,
    dataAccess: { sources: [ownDataSource] },
    userExamples: brought,
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.averaged
    },
  })
  if (!weights) throw new Error('the run has reported no model')
  const { images, labels, embeddings } = await withItsRows(labeled(tested)(config))
  const answers = await classify(toTrainedModel(config, weights), embeddings ?? images)
  const right = labels.filter(
    (label, i) => answers[3 * i + label] === Math.max(...answers.subarray(3 * i, 3 * i + 3)),
  )
  return (100 * right.length) / labels.length
}
