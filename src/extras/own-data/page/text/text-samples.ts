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
import { write } from '../threads.ts'
import { writingTexts } from './texts.ts'

/**
 * All samples begin like this, so that they can be compared. In runs with a secret, the models may
 * give it away. People's own texts are about anything, so there the model begins itself.
 */
const beginningFor = ({ dataset, secret }: RunConfig) =>
  parseCanary(secret)?.beginning ?? (dataset === 'speeches' ? 'The people of this country ' : '')
/** About two lines. */
const CHARACTERS = 160
/** The same for all samples and tabs: what changes between two samples is the model. */
const SEED = 1
/**
 * During a run, writing rests this many times as long as the last sample took, because training
 * needs the CPU as well.
 */
const REST = 9

/**
 * In runs that learn text, lets the models of each evaluation write a few lines. Hidden pages write
 * only when they are shown again. If evaluations come faster than samples may be written, some are
 * left out, but never the last one.
 */
export function keepTextSamples(writeText = write): void {
  let isWriting = false
  /** the models that have written last, or could not */
  let done: ShownModels | null = null
  let restsUntilMs = 0
  let timer: ReturnType<typeof setTimeout> | undefined
  const writeNext = async () => {
    const { run: id, models } = useInsight.getState()
    const run = ownRun()
    // A tab in a room has only its own worker. Of simulated ones, the first writes, whichever is
    // ready first.
    const last = run?.simulation ? models.get(0) : [...models.values()][0]
    if (
      !last ||
      last === done ||
      !run ||
      run.id !== id ||
      !isText(run.config.dataset) ||
      isWriting ||
      document.hidden
    )
      return
    clearTimeout(timer)
    const startMs = performance.now()
    const trains: boolean = isActive(run)
    if (trains && startMs < restsUntilMs) {
      timer = setTimeout(writeNext, restsUntilMs - startMs)
      return
    }
    isWriting = true
    done = last
    const beginning = beginningFor(run.config)
    const continued = async (weights: Float32Array) => {
      let text = ''
      const order = {
        trained: toTrainedModel(run.config, weights),
        beginning,
        secret: parseCanary(run.config.secret),
        temperature: DEFAULT_TEMPERATURE,
        seed: SEED,
        most: CHARACTERS,
      }
      const exposure = await writeText(order, (word) => {
        text += word
      })
      return { text, exposure }
    }
    try {
      const own = findDistinctLocalModel(last)
      const averaged = await continued(last.averaged)
      const alone = own && (await continued(own))
      const exposure = averaged.exposure && {
        own: alone?.exposure ?? null,
        averaged: averaged.exposure,
      }
      const sample = {
        step: last.step,
        rank: last.rank,
        beginning,
        own: alone?.text ?? null,
        averaged: averaged.text,
      }
      addGeneratedText(run.id, exposure ? { ...sample, exposure } : sample)
    } catch (error) {
      addToLog('info', writingTexts.noSample(getErrorMessage(error)))
    }
    const endMs = performance.now()
    restsUntilMs = endMs + REST * (endMs - startMs)
    isWriting = false
    void writeNext()
  }
  useInsight.subscribe(({ models }, before) => models !== before.models && void writeNext())
  useLab.subscribe(({ run }, before) => run?.phase !== before.run?.phase && void writeNext())
  document.addEventListener('visibilitychange', () => void writeNext())
  void writeNext()
}

/** The last run of this page, even while a recording is on screen in its place. */
function ownRun() {
  const { run, replay } = useLab.getState()
  return replay ? replay.previousView.run : run
}
