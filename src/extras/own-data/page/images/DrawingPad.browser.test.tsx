// @module-tag long

import { createRoot, type Root } from 'react-dom/client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ThemeProvider } from '../../../../app/base/widgets/ThemeProvider.tsx'
import { rasterizeStrokes, type Stroke } from '../../images/pen.ts'
import { DrawingPad } from './DrawingPad.tsx'

const SIZE = 32
/** Width of the paper on the screen. All places below are pixels on it. */
const PAPER = 200

let root: Root
let shown: Uint8Array | null
const added: Uint8Array[] = []

beforeEach(async () => {
  shown = null
  added.length = 0
  // The browser only captures pointers that exist.
  vi.spyOn(Element.prototype, 'setPointerCapture').mockImplementation(() => {})
  root = createRoot(document.body.appendChild(document.createElement('div')))
  root.render(
    <ThemeProvider>
      <DrawingPad
        label="Paper"
        size={SIZE}
        classNames={['Fish', 'Toaster']}
        onChange={(picture) => {
          shown = picture
        }}
        onDone={(picture) => added.push(picture)}
      />
    </ThemeProvider>,
  )
  await expect.poll(paper).toBeTruthy()
  paper().style.cssText = `display: block; width: ${PAPER}px; height: ${PAPER}px`
})
afterEach(() => {
  root.unmount()
  vi.restoreAllMocks()
})

const paper = () => document.querySelector('svg[viewBox="0 0 1 1"]') as SVGSVGElement
const press = async (name: string) => {
  const button = () =>
    [...document.querySelectorAll('button')].find(({ textContent }) => textContent === name)
  await expect.poll(() => button()?.disabled).toBe(false)
  button()?.click()
}

function point(
  type: 'down' | 'move' | 'up' | 'cancel',
  pointerId: number,
  x: number,
  y: number,
  pointerType = 'touch',
): void {
  const { left, top } = paper().getBoundingClientRect()
  const place = { clientX: left + x, clientY: top + y }
  paper().dispatchEvent(
    new PointerEvent(`pointer${type}`, { pointerId, pointerType, bubbles: true, ...place }),
  )
}

const picture = (...lines: Stroke[]) =>
  rasterizeStrokes(
    lines.map((line) => line.map(([x, y]) => [x / PAPER, y / PAPER] as const)),
    SIZE,
  )

it('draws with one finger, however fast it moves and whatever else touches the paper', () => {
  point('down', 1, 20, 20)
  point('move', 1, 60, 100)
  point('down', 2, 180, 180)
  point('move', 2, 100, 180)
  point('move', 1, 160, 40)
  point('up', 2, 100, 180)
  expect(shown, 'the line goes on').toBeNull()
  // Padding mode, the line leaves the paper.
  point('move', 1, 260, 40)
  point('up', 1, 260, 40)
  expect(shown).toEqual(picture([[20, 20], [60, 100], [160, 40], [260, 40]])) // biome-ignore format: a line is easier to read in one line
})

it('lets a pen replace the stroke of a palm, and discards a touch that the browser cancels', () => {
  point('down', 1, 150, 190)
  point('down', 2, 20, 20, 'pen')
  point('move', 1, 150, 150)
  point('move', 2, 90, 20, 'pen')
  point('up', 2, 90, 20, 'pen')
  const line = picture([[20, 20], [90, 20]]) // biome-ignore format: a line is easier to read in one line
  expect(shown).toEqual(line)
  point('down', 3, 150, 190)
  point('move', 3, 150, 100)
  point('cancel', 3, 150, 100)
  expect(shown).toEqual(line)
})

it('undoes a stray tap, and undoes clearing the pad', async () => {
  point('down', 1, 20, 20)
  point('move', 1, 90, 90)
  point('up', 1, 90, 90)
  const line = shown
  point('down', 1, 150, 20)
  point('up', 1, 150, 20)
  expect(shown).not.toEqual(line)
  await press('Undo')
  expect(shown).toEqual(line)
  await press('Clear')
  expect(shown).toBeNull()
  await press('Undo')
  expect(shown).toEqual(line)
})

it('draws an example on request', async () => {
  await press('Example')
  await press('Add')
  expect(added).toHaveLength(1)
  expect(added[0]).not.toEqual(picture())
  await press('Example')
})
