import { inWords, MAX_CHARACTERS } from '../../../../app/api/base.ts'
import { isTextModel } from '../../../../engine/index.ts'
import { writingTexts as words } from '../../page/text/texts.ts'
import { isTableModel } from '../../tables/findings.ts'
import { continueText, DEFAULT_TEMPERATURE } from '../../text/continue-text.ts'
import type { PageModel } from '../write-page.ts'
import { classifyPictures, find } from './images.ts'
import { answerRows } from './rows.ts'

/*
 * The page that people take along: classifier.html is built as one file, and a model is written
 * into it (inference/write-page.ts). It is opened from a disk, without a server, so it has no other
 * files and no framework. What it does follows from the model.
 */

// These come first, because the lines below use them at once.
const [text, button] = [
  find<HTMLTextAreaElement>('textarea'),
  find<HTMLButtonElement>('#text button'),
]
const [temperature, message] = [find<HTMLInputElement>('#text input'), find('#text [role=status]')]

const trained = readModel(find('#model').textContent)
if (!trained) find('#empty').hidden = false
else if (isTextModel(trained.model)) continueTexts(trained)
else if (isTableModel(trained)) answerRows(trained)
else classifyPictures(trained)

function readModel(json: string | null): PageModel | null {
  if (!json) return null
  const { weights, ...others } = JSON.parse(json)
  const bytes = Uint8Array.from(atob(weights), (letter) => letter.charCodeAt(0))
  return { ...others, weights: new Float32Array(bytes.buffer) }
}

/**
 * Continues what people type, in the same field, so that they can change it and let the model go on
 * from there.
 */
function continueTexts(trained: PageModel): void {
  const { learnedFrom } = trained
  if (learnedFrom) {
    document.title = `${learnedFrom.title}: what comes next?`
    find('#text h1').textContent = document.title
    find('#credit').textContent = `The model has learned from these texts: ${learnedFrom.credit}.`
  } else document.title = 'What comes next?'
  text.value = words.example
  find('#text').hidden = false

  const showTemperature = () => {
    find('#temperature').textContent = Number(temperature.value).toFixed(1)
  }
  temperature.oninput = showTemperature
  temperature.value = String(DEFAULT_TEMPERATURE)
  showTemperature()

  let stopping: AbortController | null = null
  button.onclick = async () => {
    if (stopping) return stopping.abort()
    stopping = new AbortController()
    button.textContent = words.stop
    message.textContent = words.isWriting
    text.readOnly = true
    const { length } = text.value
    const [seed] = crypto.getRandomValues(new Uint32Array(1))
    try {
      const characters = continueText(trained, text.value, {
        temperature: Number(temperature.value),
        seed,
      })
      for await (const word of inWords(characters, MAX_CHARACTERS, stopping.signal)) {
        text.value += word
        text.scrollTop = text.scrollHeight
      }
      message.textContent = words.done(text.value.length - length)
    } catch (error) {
      message.textContent = words.failed(error instanceof Error ? error.message : String(error))
    }
    button.textContent = words.start
    text.readOnly = false
    stopping = null
  }
}
