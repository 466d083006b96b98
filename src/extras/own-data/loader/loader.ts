/*
 * Builds a worker's shard and test set from the user's examples (`userExamples`, by worker), and
 * replaces images by their embeddings in runs that train on top of the frozen pretrained backbone.
 * The progress phase for the embedding is called 'photos'.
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
  hasDpOnOwnData,
  type ImageShape,
  LabError,
  type RunConfig,
  randomStream,
  resolveInputFormat,
  resolveRawDataFormat,
  selectExamples,
  shuffle,
  sum,
  type WorkerData,
} from '../../../engine/index.ts'
import { countImagesToEmbed } from '../embeddings/duration.ts'
import { addEmbeddingProgress, type EmbedAll, openEmbedder } from '../embeddings/embeddings.ts'
import { concatExamples } from '../pipeline/concat-examples.ts'
import { computeExamplesFingerprint } from '../pipeline/fingerprint.ts'
import { splitExamples } from '../pipeline/split.ts'

export function openOwnData(run: DataRun, dataAccess: DataAccess): RunData {
  const { config, userExamples: examplesByWorker, simulation } = run
  const load: DataLoader = findUserData(config)
    ? async (request) => ({
        ...buildWorkerData(request, examplesByWorker?.[request.worker] ?? undefined),
        loadWeights: dataAccess.loadBackbone,
      })
    : createDatasetLoader(dataAccess)
  if (!getModality(config).needsBackbone) return { load: addCommonTest(load, run) }
  const totalImages = examplesByWorker
    ? sum(examplesByWorker.map((examples) => examples?.labels.length ?? 0))
    : countImagesToEmbed(config)
  const { embed, close } = openEmbedder(run, dataAccess, totalImages)
  const embedWithProgress = simulation
    ? addEmbeddingProgress(embed, totalImages, (fraction) =>
        simulation.onProgress?.('photos', fraction),
      )
    : embed
  return {
    load: addCommonTest(
      async (request) => embedWorkerData(await load(request), request, embedWithProgress),
      run,
      (test) => embedExamples(test, resolveRawDataFormat(config).imageShape, embed),
    ),
    reportsProgress: true,
    close,
  }
}

/**
 * Gives simulated workers the test examples of all, on which their local models are tested.
 * @param toInputs turns examples into what the model reads
 */
function addCommonTest(
  load: DataLoader,
  { config, userExamples, simulation }: DataRun,
  toInputs = async (test: Examples) => test,
): DataLoader {
  if (!simulation || !userExamples || config.workers === 1) return load
  const buildCommonTest = async (request: DataRequest) => {
    const tests: Examples[] = []
    for (const [worker, examples] of userExamples.entries()) {
      const { test } = splitExamples(examples ?? undefined, getSplitSettings(request), worker)
      tests.push(await toInputs(test))
    }
    const allTests = concatExamples(tests)
    // A local model may be tested on the first ones only, which must be a fair sample.
    const order = shuffle([...allTests.labels.keys()], randomStream(config.seed, 'common test'))
    return selectExamples(allTests, order)
  }
  let commonTest: Promise<Examples> | undefined
  return async (request) => {
    const data = await load(request)
    commonTest ??= buildCommonTest(request)
    return { ...data, commonTest: await commonTest }
  }
}

/**
 * With differential privacy, only a checkpoint of these very examples keeps the split of an earlier
 * release. A host cannot ask for it through the settings.
 */
const getSplitSettings = ({ config, expectedIdentity }: DataRequest): RunConfig =>
  expectedIdentity || !hasDpOnOwnData(config) ? config : { ...config, earlierTrainer: undefined }

function buildWorkerData(request: DataRequest, examples: Examples | undefined): WorkerData {
  const { config, worker } = request
  const identity = examples && checkIdentity(request, examples)
  const format = resolveRawDataFormat(config)
  const { imageShape, layout } = format
  const classCount = format.classNames.length
  const classCountsByWorker = Array.from({ length: Math.max(config.workers, worker + 1) }, () =>
    new Array<number>(classCount).fill(0),
  )
  const splitSettings = getSplitSettings(request)
  const { shard, test } = splitExamples(examples, splitSettings, worker)
  if (examples) classCountsByWorker[worker] = countExamplesByClass(examples.labels, classCount)
  return withFeatureSkew(config, worker, {
    imageShape,
    classes: classCount,
    table: buildNormalizationTable(format),
    shard,
    shardSize: Math.floor(config.trainImages / config.workers),
    test,
    hasOwnTestSet: true,
    ...(layout && 'deviation' in layout.label && { targetDeviation: layout.label.deviation }),
    counts: classCountsByWorker,
    checksum: computeJsonChecksum(layout ?? config.classNames),
    identity,
    /**
     * The examples that the page may display: undefined for the shard itself, and null for none.
     */
    shown: findUserData(config)?.showsExamples ? undefined : null,
  })
}

/**
 * Returns the count and the fingerprint of a worker's examples.
 * @throws LabError `dataset` if the worker resumes a checkpoint that was made with other examples
 */
function checkIdentity(
  { config, worker, expectedIdentity }: DataRequest,
  examples: Examples,
): WorkerData['identity'] {
  const identity = {
    count: examples.labels.length,
    fingerprint: computeExamplesFingerprint(examples),
  }
  if (!expectedIdentity || expectedIdentity.fingerprint === identity.fingerprint) return identity
  // The fingerprint covers the scaled pixels. Runs with this split scaled them in another way, so
  // only their number can be compared. The run's summary warns of the earlier trainer.
  const hadOtherScaling =
    config.earlierTrainer === true && config.dataset === 'own' && config.testSplit === 'ungrouped'
  if (hadOtherScaling && expectedIdentity.count === identity.count) return identity
  const examplesNoun = getDataNouns(config.dataset).examples
  // The whole room reads this message, and differential privacy hides the exact count.
  const difference =
    expectedIdentity.count === identity.count || hasDpOnOwnData(config)
      ? 'has other ones now, or another order'
      : `had ${expectedIdentity.count}, and has ${identity.count} now`
  throw new LabError(
    'dataset',
    `the ${examplesNoun} have changed since the run was saved: worker ${worker} ${difference}. It would be tested on what it has learned. Bring back the same ${examplesNoun}, or begin a new run`,
  )
}

/**
 * Embeddings that were computed earlier are reused. Otherwise, the images at the backbone's
 * resolution are preferred.
 */
async function embedExamples(
  { images, labels, embeddings, backboneImages }: Examples,
  imageShape: ImageShape,
  embed: EmbedAll,
  onProgress: (fraction: number) => void = () => {},
): Promise<Examples> {
  const shape = backboneImages ? backbone.input.imageShape : imageShape
  return {
    labels,
    images: embeddings ?? (await embed(backboneImages ?? images, shape, onProgress)),
  }
}

async function embedWorkerData(
  data: WorkerData,
  { config, onProgress }: DataRequest,
  embed: EmbedAll,
): Promise<WorkerData> {
  const totalImages = data.shard.labels.length + data.test.labels.length
  const embedSide = (examples: Examples, countBefore: number) =>
    embedExamples(examples, data.imageShape, embed, (fraction) =>
      onProgress?.('photos', (countBefore + fraction * examples.labels.length) / totalImages),
    )
  const shard = await embedSide(data.shard, 0)
  const test = await embedSide(data.test, shard.labels.length)
  const format = resolveInputFormat(config)
  return {
    ...data,
    imageShape: format.imageShape,
    table: buildNormalizationTable(format),
    shard,
    clients: data.clients && createInMemoryClients(shard, data.clients.starts),
    test,
    // `local` describes the worker's own distribution, for the personalized accuracy. It is dropped
    // if it has test images of its own: with feature skew, each worker would have to embed all test
    // images again.
    local: data.local?.test || data.local?.split ? undefined : data.local,
    shown: { shard: data.shard, test: data.test },
  }
}
