/*
 * Makes a worker's data of the examples that it brings, and turns images into embeddings for runs
 * that start from the backbone.
 */

import {
  computeJsonChecksum,
  createDatasetLoader,
  type DataAccess,
  type DataLoader,
  type DataRequest,
  type DataRun,
  type RunData,
  withFeatureSkew,
} from '../../../cluster/index.ts'
import {
  backbone,
  buildNormalizationTable,
  countExamplesByClass,
  createInMemoryClients,
  type Examples,
  findUserData,
  getDataNouns,
  getModality,
  LabError,
  resolveInputFormat,
  resolveRawDataFormat,
  sum,
  type WorkerData,
} from '../../../engine/index.ts'
import { imagesToEmbed } from '../embeddings/duration.ts'
import { type EmbedAll, openEmbedder, withProgress } from '../embeddings/embeddings.ts'
import { fingerprintOf } from '../pipeline/fingerprint.ts'
import { splitExamples } from '../pipeline/split.ts'

export function openOwnData(run: DataRun, place: DataAccess): RunData {
  const { config, brought, together } = run
  const load: DataLoader = findUserData(config)
    ? async (request) => ({
        ...ownData(request, brought?.[request.worker] ?? undefined),
        loadWeights: place.loadBackbone,
      })
    : createDatasetLoader(place)
  if (!getModality(config).needsBackbone) return { load }
  const total = brought ? sum(brought.map((own) => own?.labels.length ?? 0)) : imagesToEmbed(config)
  const { embed, close } = openEmbedder(run, place, total)
  const counting = together
    ? withProgress(embed, total, (fraction) => together.onProgress?.('photos', fraction))
    : embed
  return {
    load: async (request) => embedded(await load(request), request, counting),
    reportsProgress: true,
    close,
  }
}

function ownData(request: DataRequest, examples: Examples | undefined): WorkerData {
  const { config, worker } = request
  const identity = examples && checkedIdentity(request, examples)
  const format = resolveRawDataFormat(config)
  const { imageShape, layout } = format
  const classes = format.classNames.length
  const counts = Array.from({ length: Math.max(config.workers, worker + 1) }, () =>
    new Array<number>(classes).fill(0),
  )
  const { shard, test } = splitExamples(examples, config, worker)
  if (examples) counts[worker] = countExamplesByClass(examples.labels, classes)
  return withFeatureSkew(config, worker, {
    imageShape,
    classes,
    table: buildNormalizationTable(format),
    shard,
    shardSize: Math.floor(config.trainImages / config.workers),
    test,
    testIsOwn: true,
    ...(layout && 'deviation' in layout.label && { targetDeviation: layout.label.deviation }),
    counts,
    checksum: computeJsonChecksum(layout ?? config.classNames),
    identity,
    shown: findUserData(config)?.isShown ? undefined : null,
  })
}

/**
 * @throws LabError `dataset` if the worker continues a checkpoint that was made with other examples
 */
function checkedIdentity(
  { config, worker, expected }: DataRequest,
  examples: Examples,
): WorkerData['identity'] {
  const now = { count: examples.labels.length, fingerprint: fingerprintOf(examples) }
  if (!expected || expected.fingerprint === now.fingerprint) return now
  const nouns = getDataNouns(config.dataset).examples
  const what =
    expected.count === now.count
      ? 'has other ones now, or another order'
      : `had ${expected.count}, and has ${now.count} now`
  throw new LabError(
    'dataset',
    `the ${nouns} have changed since the run was saved: worker ${worker} ${what}. It would be tested on what it has learned. Bring back the same ${nouns}, or begin a new run`,
  )
}

async function embedded(
  data: WorkerData,
  { config, onProgress }: DataRequest,
  embed: EmbedAll,
): Promise<WorkerData> {
  const total = data.shard.labels.length + data.test.labels.length
  const turned = async ({ images, labels, rows, detailed }: Examples, before: number) => ({
    labels,
    images:
      rows ??
      (await embed(
        detailed ?? images,
        detailed ? backbone.input.imageShape : data.imageShape,
        (part) => onProgress?.('photos', (before + part * labels.length) / total),
      )),
  })
  const shard = await turned(data.shard, 0)
  const test = await turned(data.test, shard.labels.length)
  const format = resolveInputFormat(config)
  return {
    ...data,
    imageShape: format.imageShape,
    table: buildNormalizationTable(format),
    shard,
    clients: data.clients && createInMemoryClients(shard, data.clients.starts),
    test,
    // With feature skew, each worker would have to embed all test images again.
    local: data.local?.test || data.local?.split ? undefined : data.local,
    shown: { shard: data.shard, test: data.test },
  }
}
