import { expose } from 'comlink'
import { expect, it } from 'vitest'
import {
  createWorkersFromModel,
  readSafetensors,
  simulate,
  toTrainedModel,
  writeSafetensors,
} from '../../../cluster/index.ts'
import {
  backbone,
  chooseBackend,
  type Examples,
  type Insight,
  openBackend,
  parseRunConfig,
  quantizeFeature,
  type RunConfigInput,
} from '../../../engine/index.ts'
import { writeOnnx } from '../../models/export/onnx.ts'
import { ownDataSource } from '../loader/index.ts'
import type { Embed } from './embed.ts'

const { width } = backbone
const backend = await openBackend(await chooseBackend('simd'))

/**
 * Runs with a network whose rows are some pixels of the picture, and counts what it is asked for.
 */
async function run(input: RunConfigInput, more: { userExamples?: Examples[] } = {}) {
  const counts = { opened: 0, looked: 0, ended: 0 }
  const embed: Embed = async (pictures) => {
    const count = pictures.length / (32 * 32 * 3)
    counts.looked += count
    return Uint8Array.from({ length: count * width }, (_, i) =>
      quantizeFeature(pictures[8 * i] / 128 - 1),
    )
  }
  const insights: Insight[] = []
  const progress: number[] = []
  const config = parseRunConfig({
    startFrom: 'backbone',
    workers: 2,
    batchSize: 4,
    steps: 20,
    ...input,
  })
  const { summary } = await simulate({
    run: 'photos',
    config,
    backend,
    dataAccess: {
      sources: [ownDataSource],
      async loadBackbone() {
        counts.opened++
        return new Uint8Array()
      },
      threads: {
        take: async () => ({ count: 2, release: () => void counts.ended++ }),
        start() {
          const { port1, port2 } = new MessageChannel()
          expose({ openBackbone() {}, embed }, port2)
          return { port: port1, end: () => port1.close() }
        },
      },
    },
    onInsight: (insight) => insights.push(insight),
    onProgress: (_, fraction) => progress.push(fraction),
    ...more,
  })
  return {
    summary,
    counts,
    progress,
    shown: insights.filter((insight) => insight.type === 'pictures'),
  }
}

it('embeds each image once for all workers and runs, and displays the images instead of their embeddings', async () => {
  const settings = { trainImages: 40, testImages: 10 }
  const first = await run(settings)
  expect(first.counts).toEqual({ opened: 1, looked: 50, ended: 1 })
  expect([...new Set(first.progress.map((fraction) => Math.round(50 * fraction)))]).toEqual([
    0, 8, 16, 20, 28, 30, 38, 46, 50,
  ])
  expect(first.shown).toHaveLength(2)
  for (const { strip, own } of first.shown)
    for (const { images, labels } of [strip, own])
      expect(images.length / labels.length).toBe(32 * 32 * 3)
  const second = await run(settings)
  expect(second.counts).toEqual({ opened: 0, looked: 0, ended: 0 })
  expect(second.summary.parametersSha256).toBe(first.summary.parametersSha256)
  const withClients = await run({
    ...settings,
    clients: 4,
    clientsPerRound: 2,
    algorithm: { id: 'fedavg' },
    steps: 3,
  })
  expect([withClients.summary.status, withClients.counts.looked]).toEqual(['finished', 0])
})

it('trains on the precomputed embeddings that come with own images', async () => {
  const labels = Uint8Array.from({ length: 20 }, (_, i) => i % 2)
  // Each picture is in both classes, so only the rows tell the classes apart.
  const own = {
    images: new Uint8Array(20 * 3_072).map((_, i) => Math.floor(i / (2 * 3_072))),
    labels,
    embeddings: new Uint8Array(20 * width).map((_, i) =>
      quantizeFeature(labels[Math.floor(i / width)] - 0.5),
    ),
  }
  const { summary, counts } = await run(
    { dataset: 'own', classNames: ['a', 'b'], trainImages: 32 },
    { userExamples: [own, own] },
  )
  expect([summary.accuracy?.averaged, counts.opened]).toEqual([1, 0])
})

it('records in the model’s file that it needs the backbone', () => {
  const own = { dataset: 'own', classNames: ['a', 'b'], model: 'logistic' }
  const trained = readSafetensors(
    writeSafetensors(
      toTrainedModel(
        parseRunConfig({ ...own, startFrom: 'backbone' }),
        new Float32Array(2 * width + 2),
      ),
    ),
  )
  expect(trained).toMatchObject({ kind: 'rows', rowsFrom: 'dinov2-small' })
  expect(() => writeOnnx(trained)).toThrow('the model needs the pretrained backbone')
  expect(() => createWorkersFromModel(trained, parseRunConfig(own))).toThrow(
    'startFrom: got scratch, but the trained model has learned behind the pretrained backbone',
  )
})

it.each([
  [{ dataset: 'speeches' }, 'startFrom: got "backbone"; allowed with speeches: scratch'],
  [{ model: 'cnn' }, 'model: got "cnn"; allowed with embeddings: logistic, mlp'],
  [
    { whitening: true },
    'whitening: got true, but the rows of the pretrained backbone have no pixels to whiten; allowed: false',
  ],
  [
    { dataset: 'own', classNames: ['a', 'b'], featureSkew: 'blur' },
    'featureSkew: got "blur"; allowed with own images and the pretrained backbone: none',
  ],
])('refuses %j', (settings, message) => {
  expect(() => parseRunConfig({ ...settings, startFrom: 'backbone' })).toThrow(message)
})
