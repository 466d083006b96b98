/*
 * Generates a short text sample after each evaluation of a language model, with the averaged model
 * and with one worker's local model.
 */

import { isActive } from '../../../../app/api/base.ts'
import {
  addGeneratedText,
  addToLog,
  findDistinctLocalModel,
  type ShownModels,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import { toTrainedModel } from '../../../../cluster/index.ts'
import { getErrorMessage, isText, parseCanary, type RunConfig } from '../../../../engine/index.ts'
import { DEFAULT_TEMPERATURE } from '../../text/continue-text.ts'
import { generateTextInThread } from '../threads.ts'
import { writingTexts } from './texts.ts'

/**
 * Returns the prompt, which is the same for all samples of a run, so that they can be compared. A
 * canary (the setting `canary`) is a sentence with a secret code that is planted in the training
 * text. With one, the prompt is its prefix, so that the model may reveal the code. For the users'
 * own texts, which can be about anything, the prompt is empty.
 */
const choosePrompt = ({ dataset, canary }: RunConfig) =>
  parseCanary(canary)?.beginning ?? (dataset === 'speeches' ? 'The people of this country ' : '')
/** About two lines. */
const SAMPLE_CHARACTERS = 160
/** The same for all samples and tabs: what changes between two samples is the model. */
const SEED = 1
/**
 * During a run, generation pauses for this many times as long as the last sample took, because
 * training needs the CPU as well.
 */
const PAUSE_FACTOR = 9

/**
 * Starts generating the samples. A hidden page waits until it is shown again. If evaluations come
 * faster than samples can be generated, some are skipped, but never the last one.
 */
export function startTextSampling(generateText = generateTextInThread): void {
  let isGenerating = false
  /** The models of the latest sample, even if it failed. */
  let sampledModels: ShownModels | null = null
  let pausedUntilMs = 0
  let timer: ReturnType<typeof setTimeout> | undefined
  const generateNextSample = async () => {
    const { runId: modelsRunId, models } = useInsight.getState()
    const run = getLiveRun()
    // A tab in a room has only its own worker. In a simulation, worker 0 is used, even if another
    // worker reports its models first.
    const latestModels = run?.simulation ? models.get(0) : [...models.values()][0]
    if (
      !latestModels ||
      latestModels === sampledModels ||
      !run ||
      run.id !== modelsRunId ||
      !isText(run.config.dataset) ||
      isGenerating ||
      document.hidden
    )
      return
    clearTimeout(timer)
    const startMs = performance.now()
    const isTraining: boolean = isActive(run)
    if (isTraining && startMs < pausedUntilMs) {
      timer = setTimeout(generateNextSample, pausedUntilMs - startMs)
      return
    }
    isGenerating = true
    sampledModels = latestModels
    const beginning = choosePrompt(run.config)
    const generateSample = async (weights: Float32Array) => {
      let text = ''
      const request = {
        trained: toTrainedModel(run.config, weights),
        beginning,
        canary: parseCanary(run.config.canary),
        temperature: DEFAULT_TEMPERATURE,
        seed: SEED,
        maxCharacters: SAMPLE_CHARACTERS,
      }
      const exposure = await generateText(request, (word) => {
        text += word
      })
      return { text, exposure }
    }
    try {
      const localWeights = findDistinctLocalModel(latestModels)
      const averagedSample = await generateSample(latestModels.averaged)
      const localSample = localWeights && (await generateSample(localWeights))
      const exposure = averagedSample.exposure && {
        own: localSample?.exposure ?? null,
        averaged: averagedSample.exposure,
      }
      const sample = {
        step: latestModels.step,
        rank: latestModels.rank,
        beginning,
        own: localSample?.text ?? null,
        averaged: averagedSample.text,
      }
      addGeneratedText(run.id, exposure ? { ...sample, exposure } : sample)
    } catch (error) {
      addToLog('info', writingTexts.noSample(getErrorMessage(error)))
    }
    const endMs = performance.now()
    pausedUntilMs = endMs + PAUSE_FACTOR * (endMs - startMs)
    isGenerating = false
    void generateNextSample()
  }
  useInsight.subscribe(
    ({ models }, previous) => models !== previous.models && void generateNextSample(),
  )
  useLab.subscribe(
    ({ run }, previous) => run?.phase !== previous.run?.phase && void generateNextSample(),
  )
  document.addEventListener('visibilitychange', () => void generateNextSample())
  void generateNextSample()
}

/** Returns the last run of this page, even while a recording is on screen in its place. */
function getLiveRun() {
  const { run, replay } = useLab.getState()
  return replay ? replay.previousView.run : run
}
