import { isTextModel } from '../../../../engine/index.ts'
import { writingTexts } from '../../page/text/texts.ts'
import { isTableModel } from '../../tables/findings.ts'
import { continueText, DEFAULT_TEMPERATURE } from '../../text/continue-text.ts'
import { groupIntoWords, MAX_GENERATED_CHARACTERS } from '../../text/generated-words.ts'
import type { PageModel } from '../write-page.ts'
import { findElement, setUpImagePage } from './images.ts'
import { setUpTablePage } from './rows.ts'

/*
 * The script of the exported classifier page. classifier.html is built as one file, and a model is
 * written into it (inference/write-page.ts). It is opened from disk, without a server, so it has no
 * other files and no framework. It shows the part that suits the model: text, table or images.
 */

// These elements must be declared before the lines below call `setUpTextPage`.
const textArea = findElement<HTMLTextAreaElement>('textarea')
const generateButton = findElement<HTMLButtonElement>('#text button')
const temperatureInput = findElement<HTMLInputElement>('#text input')
const statusLine = findElement('#text [role=status]')

const trainedModel = readModel(findElement('#model').textContent)
if (!trainedModel) findElement('#empty').hidden = false
else if (isTextModel(trainedModel.model)) setUpTextPage(trainedModel)
else if (isTableModel(trainedModel)) setUpTablePage(trainedModel)
else setUpImagePage(trainedModel)

function readModel(json: string | null): PageModel | null {
  if (!json) return null
  const { weights, ...otherFields } = JSON.parse(json)
  const bytes = Uint8Array.from(atob(weights), (letter) => letter.charCodeAt(0))
  return { ...otherFields, weights: new Float32Array(bytes.buffer) }
}

/**
 * Sets up the page for a language model. It appends to the field in which the user types, so that
 * the user can edit the text and let the model continue.
 */
function setUpTextPage(trainedModel: PageModel): void {
  const { learnedFrom } = trainedModel
  if (learnedFrom) {
    document.title = `${learnedFrom.title}: what comes next?`
    findElement('#text h1').textContent = document.title
    findElement('#credit').textContent =
      `The model has learned from these texts: ${learnedFrom.credit}.`
  } else document.title = 'What comes next?'
  textArea.value = writingTexts.example
  findElement('#text').hidden = false

  const showTemperature = () => {
    findElement('#temperature').textContent = Number(temperatureInput.value).toFixed(1)
  }
  temperatureInput.oninput = showTemperature
  temperatureInput.value = String(DEFAULT_TEMPERATURE)
  showTemperature()

  let abortController: AbortController | null = null
  generateButton.onclick = async () => {
    if (abortController) return abortController.abort()
    abortController = new AbortController()
    generateButton.textContent = writingTexts.stop
    statusLine.textContent = writingTexts.isWriting
    textArea.readOnly = true
    const { length: promptLength } = textArea.value
    const [seed] = crypto.getRandomValues(new Uint32Array(1))
    try {
      const characters = continueText(trainedModel, textArea.value, {
        temperature: Number(temperatureInput.value),
        seed,
      })
      for await (const word of groupIntoWords(
        characters,
        MAX_GENERATED_CHARACTERS,
        abortController.signal,
      )) {
        textArea.value += word
        textArea.scrollTop = textArea.scrollHeight
      }
      statusLine.textContent = writingTexts.done(textArea.value.length - promptLength)
    } catch (error) {
      statusLine.textContent = writingTexts.failed(
        error instanceof Error ? error.message : String(error),
      )
    }
    generateButton.textContent = writingTexts.start
    textArea.readOnly = false
    abortController = null
  }
}
