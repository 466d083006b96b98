/*
 * A pad on which users draw training or test images. A drawing is a list of strokes in the unit
 * square, which is rasterized when it is used.
 */

import { Button, SimpleGrid, Stack } from '@mantine/core'
import { type KeyboardEvent, type PointerEvent, useRef, useState } from 'react'
import { pageTexts } from '../../../../app/api/base.ts'
import { PEN_WIDTH, rasterizeStrokes, readPointerPath, type Stroke } from '../../images/pen.ts'
import { sketchGenerators } from './drawings.ts'
import { MAX_STORED_IMAGE_SIDE } from './own-images.ts'
import { teachTexts as words } from './texts.ts'

interface Props {
  label: string
  /**
   * the side of the resulting images in pixels; by default the largest from which a run can learn
   */
  size?: number
  /**
   * the classes that may be drawn here. If the lab can draw one of them itself, a button offers an
   * example
   */
  classNames: readonly string[]
  /** called after each change with the whole drawing; null if the pad is empty */
  onChange?(image: Uint8Array | null): void
  /**
   * Called with a finished drawing, after which the pad is cleared. Without it, there is no "Add"
   * button.
   */
  onDone?(image: Uint8Array): void
}

/** A white area to draw on with a mouse, a finger or a pen. */
export function DrawingPad({
  label,
  size = MAX_STORED_IMAGE_SIDE,
  classNames,
  onChange,
  onDone,
}: Props) {
  const { strokes, canUndo, begin, extend, finish, undo, replace, restart } = useDrawing(
    (strokes) => onChange?.(strokes.length > 0 ? rasterizeStrokes(strokes, size) : null),
  )
  /** The pointer that is drawing. Other fingers and the palm are ignored until it is lifted. */
  const activePointerId = useRef<number | null>(null)
  const handlePointerDown = (event: PointerEvent<SVGSVGElement>) => {
    if (event.button !== 0) return
    if (activePointerId.current !== null) {
      if (event.pointerType !== 'pen') return
      // The palm touched before the pen, so its stroke is removed.
      undo()
    }
    activePointerId.current = event.pointerId
    event.currentTarget.setPointerCapture(event.pointerId)
    // The pad takes the focus, so that Ctrl+Z applies to it.
    event.currentTarget.parentElement?.focus({ preventScroll: true })
    begin(readPointerPath(event.currentTarget, event.nativeEvent))
  }
  const handlePointerEnd = (event: PointerEvent, endStroke: () => void) => {
    if (event.pointerId !== activePointerId.current) return
    activePointerId.current = null
    endStroke()
  }
  const undoByKey = (event: KeyboardEvent) => {
    if (
      event.key.toLowerCase() !== 'z' ||
      !(event.ctrlKey || event.metaKey) ||
      event.shiftKey ||
      event.altKey
    )
      return
    event.preventDefault()
    if (canUndo) undo()
  }
  const drawableClasses = classNames.filter((name) => Object.hasOwn(sketchGenerators, name))
  const hasExampleButton = drawableClasses.length > 0
  const hasDoneButton = onDone !== undefined
  // Three buttons share one row, and two or four are laid out in pairs.
  const buttonCount = 2 + Number(hasExampleButton) + Number(hasDoneButton)
  const columnCount = buttonCount === 3 ? 3 : 2
  const drawExample = () => {
    const className = drawableClasses[Math.floor(drawableClasses.length * Math.random())]
    replace(sketchGenerators[className](Math.random))
  }
  return (
    <Stack
      className="drawing-pad"
      gap={6}
      role="group"
      aria-label={label}
      tabIndex={-1}
      onKeyDown={undoByKey}
    >
      <svg
        ref={preventFling}
        viewBox="0 0 1 1"
        aria-hidden="true"
        strokeWidth={PEN_WIDTH}
        onPointerDown={handlePointerDown}
        onPointerMove={(event) =>
          event.pointerId === activePointerId.current &&
          extend(readPointerPath(event.currentTarget, event.nativeEvent))
        }
        onPointerUp={(event) => handlePointerEnd(event, finish)}
        // The browser has taken the touch for something else, such as a palm.
        onPointerCancel={(event) => handlePointerEnd(event, undo)}
      >
        {strokes.map((stroke, i) => (
          // A line of a single point is a dot, which needs a length to be drawn.
          // biome-ignore lint/suspicious/noArrayIndexKey: lines are only added at the end
          <polyline key={i} points={[...stroke, stroke[stroke.length - 1]].join(' ')} />
        ))}
      </svg>
      <SimpleGrid cols={columnCount} spacing={8}>
        <Button variant="default" disabled={!canUndo} onClick={undo}>
          {pageTexts.undo}
        </Button>
        <Button variant="default" disabled={strokes.length === 0} onClick={() => replace([])}>
          {words.clearDrawing}
        </Button>
        {hasExampleButton && (
          <Button variant="default" title={words.exampleHint} onClick={drawExample}>
            {words.example}
          </Button>
        )}
        {onDone && (
          <Button
            disabled={strokes.length === 0}
            onClick={() => {
              onDone(rasterizeStrokes(strokes, size))
              restart()
            }}
          >
            {words.addDrawing}
          </Button>
        )}
      </SimpleGrid>
    </Stack>
  )
}

/**
 * Chromium treats a quick stroke as a fling, although nothing scrolls here, and uses the next tap
 * to stop it. Then a tap on “Add” would do nothing. React's own listeners cannot prevent that,
 * because they are passive.
 */
function preventFling(pad: SVGSVGElement) {
  const preventDefault = (event: TouchEvent) => event.preventDefault()
  pad.addEventListener('touchstart', preventDefault, { passive: false })
  return () => pad.removeEventListener('touchstart', preventDefault)
}

type Drawing = readonly Stroke[]

/**
 * Keeps the strokes on the pad, with an undo history that includes clearing it.
 * @param onChange called when a stroke is finished, and after any other change
 */
function useDrawing(onChange: (strokes: Drawing) => void) {
  /** the drawing after each change, the latest last */
  const [versions, setVersions] = useState<readonly Drawing[]>([[]])
  // The ref has the current history, because several events may come before React renders again.
  const latestVersions = useRef(versions)
  const setHistory = (nextVersions: readonly Drawing[]) => {
    latestVersions.current = nextVersions
    setVersions(nextVersions)
  }
  const getCurrentStrokes = (history: readonly Drawing[]) => history[history.length - 1]
  const finish = () => onChange(getCurrentStrokes(latestVersions.current))
  return {
    strokes: getCurrentStrokes(versions),
    canUndo: versions.length > 1,
    begin: (stroke: Stroke) =>
      setHistory([
        ...latestVersions.current,
        [...getCurrentStrokes(latestVersions.current), stroke],
      ]),
    extend(points: Stroke) {
      const strokes = getCurrentStrokes(latestVersions.current)
      setHistory([
        ...latestVersions.current.slice(0, -1),
        [...strokes.slice(0, -1), [...strokes[strokes.length - 1], ...points]],
      ])
    },
    finish,
    undo() {
      setHistory(latestVersions.current.slice(0, -1))
      finish()
    },
    replace(strokes: Drawing) {
      setHistory([...latestVersions.current, strokes])
      finish()
    },
    restart: () => setHistory([[]]),
  }
}
