/*
 * The image part of the exported classifier page (classifier.html): it classifies images from the
 * camera, from files or from a drawing pad. It also has the helpers that the other parts share.
 */

import { backbone, getInputShape, ownImageSizes, sleep } from '../../../../engine/index.ts'
import { openBackbone } from '../../embeddings/embed.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { PEN_WIDTH, rasterizeStrokes, readPointerPath, type Stroke } from '../../images/pen.ts'
import { captureModelImage } from '../../page/images/shrink.ts'
import { classify } from '../classify.ts'
import type { PageModel } from '../write-page.ts'

/** Returns an element of classifier.html, which has everything that the page's scripts look for. */
export const findElement = <E extends Element = HTMLElement>(selector: string): E =>
  document.querySelector(selector) as E

/** The time between two classifications of the camera's image. */
const CAMERA_INTERVAL_MS = 150

const video = findElement<HTMLVideoElement>('video')
const canvas = findElement<HTMLCanvasElement>('canvas')
const cameraButton = findElement<HTMLButtonElement>('#pictures button')
const fileInput = findElement<HTMLInputElement>('#pictures input')
const statusLine = findElement('#pictures [role=status]')

const drawingPad = findElement<SVGSVGElement>('.paper')
const drawButton = findElement<HTMLButtonElement>('#draw')

/** With more classes, only the likeliest are shown, in the order of their probabilities. */
const MAX_SHOWN_CLASSES = 12
/** The second likeliest class is named too if it has at least this probability. */
const MIN_RUNNER_UP_PROBABILITY = 0.25

/**
 * Adds a probability bar for each class, and returns a function that updates the bars. Its
 * `ranking` lists the classes from the likeliest to the least likely.
 */
export function addProbabilityBars(
  classNames: readonly string[],
  container: HTMLElement,
): (probabilities: ArrayLike<number>, ranking: readonly number[]) => void {
  const rows = classNames.slice(0, MAX_SHOWN_CLASSES).map((name) => {
    const [label, bar, percent] = [
      document.createElement('span'),
      document.createElement('progress'),
      document.createElement('span'),
    ]
    label.dir = 'auto'
    bar.value = 0
    container.append(label, bar, percent)
    const setName = (name: string) => {
      label.textContent = name
      bar.setAttribute('aria-label', name)
    }
    setName(name)
    return { label, bar, percent, setName }
  })
  const showsAllClasses = rows.length === classNames.length
  container.hidden = !showsAllClasses
  return (probabilities, ranking) => {
    container.hidden = false
    for (const [i, { label, bar, percent, setName }] of rows.entries()) {
      const classIndex = showsAllClasses ? i : ranking[i]
      if (!showsAllClasses) setName(classNames[classIndex])
      bar.value = probabilities[classIndex]
      percent.textContent = `${Math.round(100 * probabilities[classIndex])} %`
      label.className = classIndex === ranking[0] ? 'first' : ''
    }
  }
}

/** Decodes the pretrained backbone that is embedded in the page, and shows its attribution. */
function decodeBackbone(base64: string): Uint8Array {
  const { credit, page, license } = backbone
  findElement('#network').textContent =
    `A published network looks at each picture first: ${credit}. ${page} ${license}`
  const binaryText = atob(base64)
  const packedBackbone = new Uint8Array(binaryText.length)
  for (let i = 0; i < binaryText.length; i++) packedBackbone[i] = binaryText.charCodeAt(i)
  return packedBackbone
}

/**
 * Sets up the page to classify images from the camera, from chosen or dropped files, and from
 * drawings.
 */
export function setUpImagePage(trainedModel: PageModel): void {
  const { classNames, network: backboneBase64 } = trainedModel
  const imageShape = getInputShape(trainedModel)
  const packedBackbone = backboneBase64 ? decodeBackbone(backboneBase64) : undefined
  // A model with `rowsFrom` takes the backbone's embeddings in place of pixels.
  const embedder = packedBackbone && trainedModel.rowsFrom ? openBackbone(packedBackbone) : null
  const showProbabilities = addProbabilityBars(classNames, findElement('#pictures .answers'))
  findElement('#pictures').hidden = false
  // Increases whenever the camera stops, which ends the loop that classifies its frames.
  let cameraSession = 0

  const classifyAndShow = async (image: Uint8Array) => {
    const probabilities = await classify(
      trainedModel,
      embedder ? await (await embedder)(image, getStoredImageShape(image)) : image,
      packedBackbone && (async () => packedBackbone),
    )
    const ranking = [...classNames.keys()].sort((a, b) => probabilities[b] - probabilities[a])
    showProbabilities(probabilities, ranking)
    const [likeliestClass, runnerUpClass] = ranking
    return `This looks like ${classNames[likeliestClass]}${probabilities[runnerUpClass] < MIN_RUNNER_UP_PROBABILITY ? '' : `, or maybe ${classNames[runnerUpClass]}`}.`
  }

  const stopCamera = () => {
    cameraSession++
    if (video.srcObject instanceof MediaStream)
      for (const track of video.srcObject.getTracks()) track.stop()
    video.srcObject = null
    video.hidden = true
    drawingPad.setAttribute('hidden', '')
    drawButton.textContent = 'Draw'
  }
  // The user's own images are square and in color, so only such models can have learned from
  // drawings.
  drawButton.hidden = imageShape[0] !== imageShape[1] || imageShape[2] !== 3
  drawButton.onclick = () => {
    stopCamera()
    canvas.hidden = true
    drawingPad.removeAttribute('hidden')
    drawButton.textContent = 'New drawing'
    statusLine.textContent = 'Draw on the paper.'
    startDrawing(async (strokes) => {
      statusLine.textContent = await classifyAndShow(
        rasterizeStrokes(strokes, embedder ? ownImageSizes[1] : imageShape[0]),
      )
    })
  }

  const classifyFile = async (image: Blob) => {
    stopCamera()
    try {
      const bitmap = await createImageBitmap(image)
      const { width, height } = bitmap
      canvas.hidden = false
      Object.assign(canvas, { width, height })
      canvas.getContext('2d')?.drawImage(bitmap, 0, 0)
      statusLine.textContent = await classifyAndShow(
        captureModelImage(bitmap, width, height, imageShape),
      )
    } catch {
      statusLine.textContent =
        'This browser cannot read that file as a picture. Choose a JPEG or PNG file.'
    }
  }

  cameraButton.onclick = async () => {
    try {
      // `mediaDevices` is undefined if a browser allows local pages no camera; the error then leads
      // to the same message.
      const stream = await navigator.mediaDevices.getUserMedia({
        video: { facingMode: 'environment' },
      })
      stopCamera()
      video.srcObject = stream
      await video.play()
    } catch {
      statusLine.textContent =
        'There is no camera here, or this page may not use it. Choose a picture instead, or drop one on this page.'
      return
    }
    video.hidden = false
    canvas.hidden = true
    statusLine.textContent = ''
    const startedSession = cameraSession
    while (startedSession === cameraSession) {
      const interval = sleep(CAMERA_INTERVAL_MS)
      await classifyAndShow(
        captureModelImage(video, video.videoWidth, video.videoHeight, imageShape),
      )
      // However long a classification takes, the page gets a moment to handle clicks.
      await Promise.all([interval, sleep(10)])
    }
  }
  fileInput.onchange = () => {
    if (fileInput.files?.[0]) void classifyFile(fileInput.files[0])
    // Otherwise choosing the same file again, after the camera, would do nothing.
    fileInput.value = ''
  }
  document.addEventListener('dragover', (event) => event.preventDefault())
  document.addEventListener('drop', (event) => {
    event.preventDefault()
    const [droppedFile] = event.dataTransfer?.files ?? []
    if (droppedFile) void classifyFile(droppedFile)
  })
}

/**
 * Clears the drawing pad, and lets a mouse, a finger or a pen draw on it.
 * @param onStroke called with all strokes whenever one is finished
 */
function startDrawing(onStroke: (strokes: readonly Stroke[]) => void): void {
  const strokes: Stroke[] = []
  /** The pointer that is drawing. Other fingers are ignored until it is lifted. */
  let drawingPointerId: number | null = null
  // A line of a single point is a dot, which needs a length to be drawn.
  const renderStrokes = () =>
    findElement('.paper path').setAttribute(
      'd',
      strokes.map((line) => `M${[line[0], ...line].join('L')}`).join(''),
    )
  renderStrokes()
  drawingPad.style.strokeWidth = String(PEN_WIDTH)
  // Otherwise Chromium takes a quick line for a swipe, and ignores the next tap.
  drawingPad.ontouchstart = (event) => event.preventDefault()
  drawingPad.onpointerdown = (event) => {
    if (drawingPointerId !== null || event.button !== 0) return
    drawingPointerId = event.pointerId
    drawingPad.setPointerCapture(drawingPointerId)
    strokes.push(readPointerPath(drawingPad, event))
    renderStrokes()
  }
  drawingPad.onpointermove = (event) => {
    if (event.pointerId !== drawingPointerId) return
    strokes.push([...(strokes.pop() ?? []), ...readPointerPath(drawingPad, event)])
    renderStrokes()
  }
  drawingPad.onpointerup = drawingPad.onpointercancel = ({ pointerId }) => {
    if (pointerId !== drawingPointerId) return
    drawingPointerId = null
    onStroke(strokes)
  }
}
