import { type Line, PEN, pictureOf, pointsOf } from '../../../../app/api/base.ts'
import { backbone, getInputShape, ownImageSizes, sleep } from '../../../../engine/index.ts'
import { openBackbone } from '../../embeddings/embed.ts'
import { shapeOf } from '../../images/own-images.ts'
import { shrunk } from '../../page/images/shrink.ts'
import { classify } from '../classify.ts'
import type { PageModel } from '../write-page.ts'

/** Returns an element of classifier.html, which has everything that the page's scripts look for. */
export const find = <E extends Element = HTMLElement>(selector: string): E =>
  document.querySelector(selector) as E

/** Time between two classifications of the camera's picture. */
const LOOK_EVERY_MS = 150

const [video, canvas] = [find<HTMLVideoElement>('video'), find<HTMLCanvasElement>('canvas')]
const [camera, file] = [
  find<HTMLButtonElement>('#pictures button'),
  find<HTMLInputElement>('#pictures input'),
]
const message = find('#pictures [role=status]')

const [paper, draw] = [find<SVGSVGElement>('.paper'), find<HTMLButtonElement>('#draw')]

/** Where there are more classes, only the likeliest have a row, the first one on top. */
const MAX_ROWS = 12
/** From this probability on, the second answer is named as well. */
const MAYBE = 0.25

/**
 * Adds rows for classes. Returns a function that shows the probabilities of the classes, given from
 * the likeliest class to the least likely.
 */
export function addRows(
  classNames: readonly string[],
  answers: HTMLElement,
): (probabilities: ArrayLike<number>, likeliest: readonly number[]) => void {
  const rows = classNames.slice(0, MAX_ROWS).map((name) => {
    const [label, bar, percent] = [
      document.createElement('span'),
      document.createElement('progress'),
      document.createElement('span'),
    ]
    label.dir = 'auto'
    bar.value = 0
    answers.append(label, bar, percent)
    const call = (name: string) => {
      label.textContent = name
      bar.setAttribute('aria-label', name)
    }
    call(name)
    return { label, bar, percent, call }
  })
  const hasAll = rows.length === classNames.length
  answers.hidden = !hasAll
  return (probabilities, likeliest) => {
    answers.hidden = false
    for (const [i, { label, bar, percent, call }] of rows.entries()) {
      const shown = hasAll ? i : likeliest[i]
      if (!hasAll) call(classNames[shown])
      bar.value = probabilities[shown]
      percent.textContent = `${Math.round(100 * probabilities[shown])} %`
      label.className = shown === likeliest[0] ? 'first' : ''
    }
  }
}

/** Reads the backbone that is written into the page, and names its makers. */
function backboneIn(base64: string): Uint8Array {
  const { credit, page, license } = backbone
  find('#network').textContent =
    `A published network looks at each picture first: ${credit}. ${page} ${license}`
  const letters = atob(base64)
  const packed = new Uint8Array(letters.length)
  for (let i = 0; i < letters.length; i++) packed[i] = letters.charCodeAt(i)
  return packed
}

/** Classifies pictures from the camera, from files, dropped on the page, or drawn there. */
export function classifyPictures(trained: PageModel): void {
  const { classNames, network } = trained
  const imageShape = getInputShape(trained)
  const packed = network ? backboneIn(network) : undefined
  const looking = packed && trained.rowsFrom ? openBackbone(packed) : null
  const showProbabilities = addRows(classNames, find('#pictures .answers'))
  find('#pictures').hidden = false
  let cameraUse = 0

  const answer = async (picture: Uint8Array) => {
    const probabilities = await classify(
      trained,
      looking ? await (await looking)(picture, shapeOf(picture)) : picture,
      packed && (async () => packed),
    )
    const likeliest = [...classNames.keys()].sort((a, b) => probabilities[b] - probabilities[a])
    showProbabilities(probabilities, likeliest)
    const [first, second] = likeliest
    return `This looks like ${classNames[first]}${probabilities[second] < MAYBE ? '' : `, or maybe ${classNames[second]}`}.`
  }

  const stopCamera = () => {
    cameraUse++
    if (video.srcObject instanceof MediaStream)
      for (const track of video.srcObject.getTracks()) track.stop()
    video.srcObject = null
    video.hidden = true
    paper.setAttribute('hidden', '')
    draw.textContent = 'Draw'
  }
  // People teach with square pictures in color, so only such models can have learned from drawings.
  draw.hidden = imageShape[0] !== imageShape[1] || imageShape[2] !== 3
  draw.onclick = () => {
    stopCamera()
    canvas.hidden = true
    paper.removeAttribute('hidden')
    draw.textContent = 'New drawing'
    message.textContent = 'Draw on the paper.'
    drawOnPaper(async (lines) => {
      message.textContent = await answer(
        pictureOf(lines, looking ? ownImageSizes[1] : imageShape[0]),
      )
    })
  }

  const show = async (picture: Blob) => {
    stopCamera()
    try {
      const bitmap = await createImageBitmap(picture)
      const { width, height } = bitmap
      canvas.hidden = false
      Object.assign(canvas, { width, height })
      canvas.getContext('2d')?.drawImage(bitmap, 0, 0)
      message.textContent = await answer(shrunk(bitmap, width, height, imageShape))
    } catch {
      message.textContent =
        'This browser cannot read that file as a picture. Choose a JPEG or PNG file.'
    }
  }

  camera.onclick = async () => {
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
      message.textContent =
        'There is no camera here, or this page may not use it. Choose a picture instead, or drop one on this page.'
      return
    }
    video.hidden = false
    canvas.hidden = true
    message.textContent = ''
    const own = cameraUse
    while (own === cameraUse) {
      const next = sleep(LOOK_EVERY_MS)
      await answer(shrunk(video, video.videoWidth, video.videoHeight, imageShape))
      // However long an answer takes, the page gets a moment for clicks.
      await Promise.all([next, sleep(10)])
    }
  }
  file.onchange = () => {
    if (file.files?.[0]) void show(file.files[0])
    // Otherwise choosing the same file again, after the camera, would do nothing.
    file.value = ''
  }
  document.addEventListener('dragover', (event) => event.preventDefault())
  document.addEventListener('drop', (event) => {
    event.preventDefault()
    const [dropped] = event.dataTransfer?.files ?? []
    if (dropped) void show(dropped)
  })
}

/**
 * Wipes the paper, and lets a mouse, a finger or a pen draw on it.
 * @param onLine called with all lines when one is finished
 */
function drawOnPaper(onLine: (lines: readonly Line[]) => void): void {
  const lines: Line[] = []
  /** The pointer that draws. Meanwhile, other fingers do not. */
  let pointer: number | null = null
  // A line of a single point is a dot, which needs a length to be drawn.
  const show = () =>
    find('.paper path').setAttribute(
      'd',
      lines.map((line) => `M${[line[0], ...line].join('L')}`).join(''),
    )
  show()
  paper.style.strokeWidth = String(PEN)
  // Otherwise Chromium takes a quick line for a swipe, and ignores the next tap.
  paper.ontouchstart = (event) => event.preventDefault()
  paper.onpointerdown = (event) => {
    if (pointer !== null || event.button !== 0) return
    pointer = event.pointerId
    paper.setPointerCapture(pointer)
    lines.push(pointsOf(paper, event))
    show()
  }
  paper.onpointermove = (event) => {
    if (event.pointerId !== pointer) return
    lines.push([...(lines.pop() ?? []), ...pointsOf(paper, event)])
    show()
  }
  paper.onpointerup = paper.onpointercancel = ({ pointerId }) => {
    if (pointerId !== pointer) return
    pointer = null
    onLine(lines)
  }
}
