import { downloadFile, headerTexts } from '../../../../app/api/base.ts'
import { toBitmapUrl } from '../../../../app/api/dashboard.ts'
import type { LabState } from '../../../../app/api/lab.ts'
import type { ImageShape, TrainedModel } from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { teachTexts } from './texts.ts'

const { card: words } = teachTexts

const [WIDTH, HEIGHT, EDGE] = [960, 480, 48]
const PICTURE = HEIGHT - 2 * EDGE
const FONT = 'system-ui, sans-serif'

/** What somebody has to show for having taught a model. */
export interface CardContent {
  /** name of this tab */
  name: string
  /** classes of which it had pictures */
  taught: readonly string[]
  /** how many others have trained with it */
  others: number
  picture: Uint8Array
  shape: ImageShape
  /** what the model says about the picture */
  answer: string
}

/** What the card of this tab says, when its model has given these probabilities for the picture. */
export function cardOf(
  { room, run }: Pick<LabState, 'room' | 'run'>,
  {
    classNames,
    imageShape,
    rowsFrom,
  }: Pick<TrainedModel, 'classNames' | 'imageShape' | 'rowsFrom'>,
  { picture, probabilities }: { picture: Uint8Array; probabilities: Float32Array },
): CardContent {
  const self = room.tabs.find((tab) => tab.self)
  const keys = self?.pictures.filter(({ count }) => count > 0).map(({ key }) => key) ?? []
  // Among simulated workers, one has this tab's pictures. A tab that only watched is none of the
  // run's workers.
  const own = run?.simulation ? run.workers[0]?.id : self?.id
  return {
    name: self?.name ?? words.you,
    taught: room.classes
      .filter(({ key, name }) => keys.includes(key) && classNames.includes(name))
      .map(({ name }) => name),
    others: run?.workers.filter(({ id }) => id !== own).length ?? 0,
    picture,
    shape: rowsFrom ? getStoredImageShape(picture) : imageShape,
    answer: classNames[probabilities.indexOf(Math.max(...probabilities))],
  }
}

/** Saves a picture with the model's answer, and who taught what to how many. */
export async function saveCard({
  name,
  taught,
  others,
  picture,
  shape,
  answer,
}: CardContent): Promise<void> {
  const canvas = new OffscreenCanvas(WIDTH, HEIGHT)
  const context = canvas.getContext('2d')
  if (!context) throw new Error(words.noCanvas)
  context.fillStyle = '#ffffff'
  context.fillRect(0, 0, WIDTH, HEIGHT)
  context.fillStyle = '#4263eb'
  context.fillRect(0, 0, WIDTH, 10)

  const drawn = new Image()
  drawn.src = toBitmapUrl(picture, shape)
  await drawn.decode()
  context.imageSmoothingEnabled = false
  context.drawImage(drawn, EDGE, EDGE, PICTURE, PICTURE)

  const left = 2 * EDGE + PICTURE
  const room = WIDTH - EDGE - left
  const write = (text: string, top: number, size: number, color: string, weight = 400): number => {
    context.font = `${weight} ${size}px ${FONT}`
    context.fillStyle = color
    let line = ''
    for (const word of text.split(' ')) {
      const longer = line ? `${line} ${word}` : word
      if (line && context.measureText(longer).width > room) {
        context.fillText(line, left, top, room)
        top += 1.3 * size
        line = word
      } else line = longer
    }
    context.fillText(line, left, top, room)
    return top + 1.3 * size
  }
  const below = write(`${answer}!`, EDGE + 56, 64, '#4263eb', 700)
  const end = write(words.taught(name, taught, others), below + 16, 30, '#1d2129', 600)
  write(words.kept, end + 8, 22, '#5c6573')
  write(headerTexts.brand, HEIGHT - EDGE, 20, '#5c6573', 600)
  downloadFile(`${words.file}.png`, await canvas.convertToBlob())
}
