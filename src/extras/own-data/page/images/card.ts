/*
 * Draws a result card that users can save as a PNG file after "Teach it together": a test image,
 * the model's prediction, and which classes this tab contributed.
 */

import { downloadFile, headerTexts } from '../../../../app/api/base.ts'
import { toBitmapUrl } from '../../../../app/api/dashboard.ts'
import type { LabState } from '../../../../app/api/lab.ts'
import type { ImageShape, TrainedModel } from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { getOwnImageCounts } from './own-images.ts'
import { teachTexts } from './texts.ts'

const { card: words } = teachTexts

const WIDTH = 960
const HEIGHT = 480
const MARGIN = 48
const IMAGE_SIDE = HEIGHT - 2 * MARGIN
const FONT = 'system-ui, sans-serif'

export interface CardContent {
  /** name of this tab */
  name: string
  /** the classes of which this tab had images */
  taughtClassNames: readonly string[]
  /** the number of other workers in the run */
  otherWorkerCount: number
  picture: Uint8Array
  shape: ImageShape
  /** the class that the model predicts for the image */
  predictedClass: string
}

/** Returns the content of this tab's card, for an image and the model's probabilities. */
export function buildCardContent(
  { room, run }: Pick<LabState, 'room' | 'run'>,
  {
    classNames,
    imageShape,
    rowsFrom,
  }: Pick<TrainedModel, 'classNames' | 'imageShape' | 'rowsFrom'>,
  { picture, probabilities }: { picture: Uint8Array; probabilities: Float32Array },
): CardContent {
  const ownTab = room.tabs.find((tab) => tab.self)
  const ownClassKeys = getOwnImageCounts(room)
    .filter(({ count }) => count > 0)
    .map(({ key }) => key)
  // In a simulation, the first worker has this tab's images. A tab that only watched is none of the
  // run's workers.
  const ownWorkerId = run?.simulation ? run.workers[0]?.id : ownTab?.id
  return {
    name: ownTab?.name ?? words.you,
    taughtClassNames: room.classes
      .filter(({ key, name }) => ownClassKeys.includes(key) && classNames.includes(name))
      .map(({ name }) => name),
    otherWorkerCount: run?.workers.filter(({ id }) => id !== ownWorkerId).length ?? 0,
    picture,
    /**
     * A model with `rowsFrom` takes the backbone's embeddings, so its `imageShape` is not that of
     * the image.
     */
    shape: rowsFrom ? getStoredImageShape(picture) : imageShape,
    predictedClass: classNames[probabilities.indexOf(Math.max(...probabilities))],
  }
}

/** Draws the card, and downloads it. */
export async function saveCard({
  name,
  taughtClassNames,
  otherWorkerCount,
  picture,
  shape,
  predictedClass,
}: CardContent): Promise<void> {
  const canvas = new OffscreenCanvas(WIDTH, HEIGHT)
  const context = canvas.getContext('2d')
  if (!context) throw new Error(words.noCanvas)
  context.fillStyle = '#ffffff'
  context.fillRect(0, 0, WIDTH, HEIGHT)
  context.fillStyle = '#4263eb'
  context.fillRect(0, 0, WIDTH, 10)

  const imageElement = new Image()
  imageElement.src = toBitmapUrl(picture, shape)
  await imageElement.decode()
  context.imageSmoothingEnabled = false
  context.drawImage(imageElement, MARGIN, MARGIN, IMAGE_SIDE, IMAGE_SIDE)

  const textLeft = 2 * MARGIN + IMAGE_SIDE
  const textWidth = WIDTH - MARGIN - textLeft
  // Writes a text with word wrapping, and returns the position of the next line.
  const writeParagraph = (
    text: string,
    top: number,
    fontSize: number,
    color: string,
    fontWeight = 400,
  ): number => {
    context.font = `${fontWeight} ${fontSize}px ${FONT}`
    context.fillStyle = color
    let line = ''
    for (const word of text.split(' ')) {
      const extendedLine = line ? `${line} ${word}` : word
      if (line && context.measureText(extendedLine).width > textWidth) {
        context.fillText(line, textLeft, top, textWidth)
        top += 1.3 * fontSize
        line = word
      } else line = extendedLine
    }
    context.fillText(line, textLeft, top, textWidth)
    return top + 1.3 * fontSize
  }
  const belowAnswer = writeParagraph(`${predictedClass}!`, MARGIN + 56, 64, '#4263eb', 700)
  const belowCredit = writeParagraph(
    words.taught(name, taughtClassNames, otherWorkerCount),
    belowAnswer + 16,
    30,
    '#1d2129',
    600,
  )
  writeParagraph(words.privacyNote, belowCredit + 8, 22, '#5c6573')
  writeParagraph(headerTexts.brand, HEIGHT - MARGIN, 20, '#5c6573', 600)
  downloadFile(`${words.file}.png`, await canvas.convertToBlob())
}
