import { create } from 'zustand'
import { MAX_GENERATED_CHARACTERS } from '../../../../app/api/base.ts'
import { addInsight, addToLog, useLab } from '../../../../app/api/lab.ts'
import {
  getErrorMessage,
  isTextModel,
  LabError,
  type TrainedModel,
} from '../../../../engine/index.ts'
import { DEFAULT_TEMPERATURE } from '../../text/continue-text.ts'
import { write } from '../threads.ts'
import { writingTexts as words } from './texts.ts'

/** What people have typed and a model has continued. It stays while they look at other views. */
interface Writing {
  /** null until they type one */
  beginning: string | null
  temperature: number
  /** null before the first text */
  text: { beginning: string; continued: string } | null
  isWriting: boolean
  /** a model from a file */
  opened: { name: string; trained: TrainedModel } | null
  /** which of the models writes, as in WriteCard */
  chosen: string
}

/** Choices of a model, besides the ranks of workers. */
export const [EVERYONE, OPENED] = ['everyone', 'opened']

export const useWriting = create<Writing>()(() => ({
  beginning: null,
  temperature: DEFAULT_TEMPERATURE,
  text: null,
  isWriting: false,
  opened: null,
  chosen: EVERYONE,
}))

let stopping = new AbortController()

export const stopWriting = (): void => stopping.abort()

/** Lets a model continue a beginning, in another way each time. */
export async function startWriting(trained: TrainedModel, beginning: string): Promise<void> {
  const { temperature } = useWriting.getState()
  stopping = new AbortController()
  useWriting.setState({ text: { beginning, continued: '' }, isWriting: true })
  const add = (word: string) =>
    useWriting.setState(({ text }) => ({
      text: { beginning, continued: (text?.continued ?? '') + word },
    }))
  const [seed] = crypto.getRandomValues(new Uint32Array(1))
  try {
    await write(
      { trained, beginning, temperature, seed, most: MAX_GENERATED_CHARACTERS },
      add,
      stopping.signal,
    )
  } catch (error) {
    addToLog('error', words.failed(getErrorMessage(error)))
  }
  useWriting.setState({ isWriting: false })
}

/** Opens a model of text from a file, to write with it. */
export function openWriter(trained: TrainedModel, name: string): void {
  if (!isTextModel(trained.model)) throw new LabError('model', words.onlyTexts(trained.model))
  useWriting.setState({ opened: { name, trained }, chosen: OPENED })
}

export const chooseWriting = (
  choice: Partial<Pick<Writing, 'beginning' | 'temperature' | 'chosen'>>,
): void => useWriting.setState(choice)

/**
 * Takes the model of a run in which this tab did not train, so that it can write too. A latecomer
 * has not even seen that run.
 */
export function takeWriter(trained: TrainedModel): void {
  const { run } = useLab.getState()
  const { weights } = trained
  if (run?.config.dataset === 'own-texts' && run.phase !== 'replay' && !run.simulation)
    addInsight(run.id, {
      type: 'models',
      rank: 0,
      step: run.config.steps,
      own: weights,
      averaged: weights,
    })
  else openWriter(trained, words.everyone)
}
