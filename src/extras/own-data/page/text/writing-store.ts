/*
 * The store of the card on which a language model continues the user's prompt (`beginning`). It
 * survives switching to other views.
 */

import { create } from 'zustand'
import { addInsight, addToLog, useLab } from '../../../../app/api/lab.ts'
import { getErrorMessage, isText, type TrainedModel } from '../../../../engine/index.ts'
import { DEFAULT_TEMPERATURE } from '../../text/continue-text.ts'
import { MAX_GENERATED_CHARACTERS } from '../../text/generated-words.ts'
import { generateTextInThread } from '../threads.ts'
import { writingTexts } from './texts.ts'

interface WritingState {
  /** the prompt; null until the user types one */
  beginning: string | null
  temperature: number
  /** null before the first text */
  text: { beginning: string; continuation: string } | null
  isWriting: boolean
  /** a model from a file */
  openedModel: { name: string; trained: TrainedModel } | null
  /** the model that generates: AVERAGED_MODEL, OPENED_MODEL, or the rank of a worker as a string */
  selectedModel: string
}

export const AVERAGED_MODEL = 'everyone'
export const OPENED_MODEL = 'opened'

export const useWriting = create<WritingState>()(() => ({
  beginning: null,
  temperature: DEFAULT_TEMPERATURE,
  text: null,
  isWriting: false,
  openedModel: null,
  selectedModel: AVERAGED_MODEL,
}))

let abortController = new AbortController()

export const stopWriting = (): void => abortController.abort()

/** Continues a prompt with a new random seed. */
export async function startWriting(trainedModel: TrainedModel, beginning: string): Promise<void> {
  const { temperature } = useWriting.getState()
  abortController = new AbortController()
  useWriting.setState({ text: { beginning, continuation: '' }, isWriting: true })
  const appendWord = (word: string) =>
    useWriting.setState(({ text }) => ({
      text: text && { beginning, continuation: text.continuation + word },
    }))
  const [seed] = crypto.getRandomValues(new Uint32Array(1))
  try {
    await generateTextInThread(
      {
        trained: trainedModel,
        beginning,
        temperature,
        seed,
        maxCharacters: MAX_GENERATED_CHARACTERS,
      },
      appendWord,
      abortController.signal,
    )
  } catch (error) {
    addToLog('error', writingTexts.failed(getErrorMessage(error)))
  }
  useWriting.setState({ isWriting: false })
}

/** Selects a language model from a file. */
export const openLanguageModel = (trainedModel: TrainedModel, name: string): void =>
  useWriting.setState({ openedModel: { name, trained: trainedModel }, selectedModel: OPENED_MODEL })

/** Selects the model of each run on texts that comes on screen, and clears what another one wrote. */
export function followTextRuns(): void {
  useLab.subscribe(({ run }, previous) => {
    if (!run || run.id === previous.run?.id || !isText(run.config.dataset)) return
    stopWriting()
    useWriting.setState({ selectedModel: AVERAGED_MODEL, text: null })
  })
}

export const updateWriting = (
  choice: Partial<Pick<WritingState, 'beginning' | 'temperature' | 'selectedModel'>>,
): void => useWriting.setState(choice)

/**
 * Receives the model of a run in which this tab did not train, so that it can generate text too. A
 * tab that joined after the run treats it like a model from a file.
 */
export function receiveLanguageModel(trainedModel: TrainedModel): void {
  const { run } = useLab.getState()
  const { weights } = trainedModel
  if (run?.config.dataset === 'own-texts' && run.phase !== 'replay' && !run.simulation)
    addInsight(run.id, {
      type: 'models',
      rank: 0,
      step: run.config.steps,
      own: weights,
      averaged: weights,
    })
  else openLanguageModel(trainedModel, writingTexts.averagedModel)
}
