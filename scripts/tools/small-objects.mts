/**
 * Compares models that learn from 32 x 32 and from 64 x 64 pixels, where things are small in their
 * pictures: CIFAR-10 images of cars, frogs and horses, placed in enlarged images of ships. Three
 * workers learn as in “Teach it together”, but longer and from more pictures. npx tsx
 * scripts/tools/small-objects.mts [SHARE of the width that the thing takes] [SEED ...]
 */

import { ensureDataset } from '../../src/cli/datasets/prepare-dataset.ts'
import { trainedIn } from '../../src/cluster/index.ts'
import { createSimulation } from '../../src/cluster/simulation/simulation.ts'
import {
  chooseBackend,
  type Examples,
  openBackend,
  parseRunConfig,
  pictureSizes,
  type RunConfig,
  randomStream,
} from '../../src/engine/index.ts'
import { atSize } from '../../src/extras/own-data/images/own-images.ts'
import { classify } from '../../src/extras/own-data/inference/classify.ts'
import { ownDataSource } from '../../src/extras/own-data/loader/index.ts'
import { teachingRun } from '../../src/extras/own-data/page/images/teaching-run.ts'

const SCENE = 64
const IMAGE = 32
const THINGS = ['automobile', 'frog', 'horse']
const BACKGROUND = 'ship'
const WORKERS = 3
/** pictures of each class */
const TAUGHT = 100
const TESTED = 300
const STEPS = 800

const [share = '0.25', ...seeds] = process.argv.slice(2)
const side = Math.round(SCENE * Number(share))
if (!(side >= 4 && side <= SCENE)) throw new Error(`SHARE: got ${share}; allowed: 0.06 to 1`)

const wrong = seeds.find((seed) => !/^[0-7]$/.test(seed))
if (wrong !== undefined)
  throw new Error(`SEED: got ${wrong}; allowed: 0 to 7, of which each takes other images`)

const dataset = await ensureDataset('cifar10', { onProgress() {} })
const backend = await openBackend(await chooseBackend('simd'))
const { classNames, trainClassCounts } = dataset.manifest

for (const seed of seeds.length > 0 ? seeds.map(Number) : [1, 2, 3]) {
  const pictures = await scenes(seed)
  const accuracies: string[] = []
  for (const pictureSize of pictureSizes) {
    const config = parseRunConfig({
      ...teachingRun(THINGS, WORKERS, pictureSize),
      workers: WORKERS,
      steps: STEPS,
      evaluateEvery: 0,
      seed,
      backend: 'simd',
    })
    accuracies.push(
      `${(100 * (await accuracyOf(config, pictures))).toFixed(1)} % from ${pictureSize} x ${pictureSize} pixels`,
    )
  }
  console.log(`seed ${seed}, things of ${side} in ${SCENE} pixels: ${accuracies.join(', ')}`)
}
process.exit()

/** Returns scenes of each class, which differ with the seed. */
async function scenes(seed: number): Promise<Uint8Array[][]> {
  const count = WORKERS * TAUGHT + TESTED
  const images = async (name: string, first: number) => {
    const label = classNames.indexOf(name)
    const before = trainClassCounts.slice(0, label).reduce((a, b) => a + b, 0)
    const bytes = await dataset.trainImages(before + first, count)
    return Array.from({ length: count }, (_, i) =>
      bytes.subarray((i * bytes.length) / count, ((i + 1) * bytes.length) / count),
    )
  }
  return Promise.all(
    THINGS.map(async (name, label) => {
      const [things, grounds] = [
        await images(name, seed * count),
        await images(BACKGROUND, ((seed * THINGS.length + label) % 8) * count),
      ]
      return things.map((thing, i) => {
        const random = randomStream(seed, name, i)
        const [top, left] = [random.integer(SCENE - side + 1), random.integer(SCENE - side + 1)]
        const scene = scaled(grounds[i], SCENE)
        const small = scaled(thing, side)
        for (let row = 0; row < side; row++)
          scene.set(
            small.subarray(row * side * 3, (row + 1) * side * 3),
            ((top + row) * SCENE + left) * 3,
          )
        return scene
      })
    }),
  )
}

/** Scales a CIFAR-10 image, interpolating between its pixels. */
function scaled(image: Uint8Array, size: number): Uint8Array {
  const result = new Uint8Array(size * size * 3)
  const places = Array.from({ length: size }, (_, i) => {
    const at = Math.min(IMAGE - 1, Math.max(0, ((i + 0.5) * IMAGE) / size - 0.5))
    return {
      first: Math.floor(at),
      second: Math.min(IMAGE - 1, Math.floor(at) + 1),
      share: at - Math.floor(at),
    }
  })
  for (const [y, row] of places.entries())
    for (const [x, column] of places.entries())
      for (let channel = 0; channel < 3; channel++) {
        const at = (y: number, x: number) => image[(y * IMAGE + x) * 3 + channel]
        const along = (y: number) =>
          at(y, column.first) * (1 - column.share) + at(y, column.second) * column.share
        result[(y * size + x) * 3 + channel] = Math.round(
          along(row.first) * (1 - row.share) + along(row.second) * row.share,
        )
      }
  return result
}

/**
 * Trains the workers together, and returns the share of other pictures that their model gets right.
 */
async function accuracyOf(config: RunConfig, pictures: Uint8Array[][]): Promise<number> {
  const picked = (from: number, to: number): Examples => {
    const chosen = pictures.flatMap((own, label) =>
      own.slice(from, to).map((picture) => ({ label, picture })),
    )
    const images = chosen.map(({ picture }) => atSize(picture, config.pictureSize))
    return {
      images: new Uint8Array(Buffer.concat(images)),
      labels: Uint8Array.from(chosen, ({ label }) => label),
    }
  }
  let weights: Float32Array | null = null
  const simulation = await createSimulation({
    run: 'small-objects',
    config,
    backend,
    dataAccess: { sources: [ownDataSource] },
    brought: Array.from({ length: WORKERS }, (_, worker) =>
      picked(worker * TAUGHT, (worker + 1) * TAUGHT),
    ),
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.averaged
    },
  })
  await simulation.run()
  simulation.dispose()
  if (!weights) throw new Error('the run has reported no model')
  const { images, labels } = picked(WORKERS * TAUGHT, WORKERS * TAUGHT + TESTED)
  const answers = await classify(trainedIn(config, weights), images)
  const rightOnes = labels.filter((label, i) => {
    const own = answers.subarray(i * THINGS.length, (i + 1) * THINGS.length)
    return own[label] === Math.max(...own)
  })
  return rightOnes.length / labels.length
}
