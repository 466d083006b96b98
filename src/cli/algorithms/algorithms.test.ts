// @module-tag long

import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it } from 'vitest'
import {
  type AlgorithmDefinition,
  algorithms,
  chooseBackend,
  openBackend,
} from '../../engine/index.ts'
import { projectFolder } from '../system/paths.ts'
import { computeBytesPerStep, measureBytesPerStep, referenceSetup } from './bytes.ts'

const methods: readonly AlgorithmDefinition[] = algorithms
const docs = (name: string) => readFile(path.join(projectFolder, 'docs', name), 'utf8')

it.each(methods)(
  '$id sends what its formula says; sparse positions cost less than 4 bytes each',
  async (definition) => {
    const backend = await openBackend(await chooseBackend('simd'))
    const small = { ...referenceSetup, dimension: 27_247, topK: 272 }
    const [measured, bytes] = [
      await measureBytesPerStep(definition, backend, small),
      computeBytesPerStep(definition, small).bytes,
    ]
    // FedNova also sends one number in each round.
    const scalarBytes =
      definition.id === 'fednova' ? (4 * (small.workers - 1)) / small.localSteps : 0
    if (definition.compressorCount === 0) expect(measured).toBe(bytes + scalarBytes)
    else {
      // Each entry needs at least 4 bytes for its value and log2(e d / k) bits for its position.
      expect(measured).toBeLessThan(bytes * 0.65)
      expect(measured).toBeGreaterThan(bytes * 0.5)
    }
    if (definition.samplesWorkers)
      expect(definition.clientsSendMore ?? false, 'clientsSendMore').toBe(
        measured > (4 * small.dimension * (small.workers - 1)) / small.localSteps,
      )
  },
)

it('docs/reference/algorithms.md has a section for each algorithm, with what it sends', async () => {
  const page = await docs('reference/algorithms.md')
  for (const { id, title, goodFor, whatIsSent } of algorithms) {
    expect(page).toContain(`## ${title}: \`${id}\`\n\n${goodFor}.\n`)
    expect(page).toContain(whatIsSent)
  }
})

const lists: [page: string, what: string, belongs: (method: AlgorithmDefinition) => unknown][] = [
  ['reference/partitions.md', 'go with clients', (method) => method.samplesWorkers],
  ['reference/partitions.md', 'keep something with each client', (method) => method.keptByClients],
  ['reference/partitions.md', 'let workers rest', (method) => method.samplesWorkers],
  ['reference/partitions.md', 'weigh by images', (method) => method.weighsByImages],
  ['guides/privacy.md', 'average, but allow no masks', (method) => method.whyNoSecureAggregation],
  ['guides/privacy.md', 'share the noise', (method) => method.sendsOnlySums],
  ['guides/privacy.md', 'allow no noise with clients', (method) => method.clientsSendMore],
]

it.each(lists)(
  'docs/%s has a sentence that names all algorithms that %s',
  async (page, _, belongs) => {
    const sentences = (await docs(page))
      .split(/\.\s|\n/)
      .map((sentence) => sentence.split(/[^\w+-]+/))
    const missing = sentences.map((words) =>
      methods
        .filter(
          (method) =>
            belongs(method) &&
            !words.includes(method.id) &&
            !words.includes(method.title.replace(/ \(.*/, '')),
        )
        .map(({ id }) => id),
    )
    const [fewest] = missing.sort((a, b) => a.length - b.length)
    expect(fewest, 'missing in the sentence that names most of them').toEqual([])
  },
)
