import { Button, SimpleGrid, Stack } from '@mantine/core'
import { type KeyboardEvent, type PointerEvent, useRef, useState } from 'react'
import {
  PEN_WIDTH,
  pageTexts,
  rasterizeStrokes,
  readPointerPath,
  type Stroke,
} from '../../../../app/api/base.ts'
import { drawers } from './drawings.ts'
import { largestPicture } from './own-images.ts'
import { teachTexts as words } from './texts.ts'

interface Props {
  label: string
  /** width and height of the pictures; absent: the largest from which a run can learn */
  size?: number
  /**
   * what people may want to draw here. The lab can draw some things for those who cannot, or would
   * rather not
   */
  things: readonly string[]
  /** called after each change with the whole drawing; null for clean paper */
  onChange?(picture: Uint8Array | null): void
  /**
   * called with a finished drawing, after which the paper is clean again; without it, there is no
   * button for that
   */
  onDone?(picture: Uint8Array): void
}

/** White paper for a mouse, a finger or a pen. */
export function DrawingPad({ label, size = largestPicture, things, onChange, onDone }: Props) {
  const { lines, canUndo, begin, extend, finish, undo, replace, restart } = useDrawing((lines) =>
    onChange?.(lines.length > 0 ? rasterizeStrokes(lines, size) : null),
  )
  /** The pointer that draws. Meanwhile, other fingers and the palm of the hand do not. */
  const drawing = useRef<number | null>(null)
  const down = (event: PointerEvent<SVGSVGElement>) => {
    if (event.button !== 0) return
    if (drawing.current !== null) {
      if (event.pointerType !== 'pen') return
      // The palm came before the pen.
      undo()
    }
    drawing.current = event.pointerId
    event.currentTarget.setPointerCapture(event.pointerId)
    // So that Ctrl+Z is meant for this paper.
    event.currentTarget.parentElement?.focus({ preventScroll: true })
    begin(readPointerPath(event.currentTarget, event.nativeEvent))
  }
  const up = (event: PointerEvent, end: () => void) => {
    if (event.pointerId !== drawing.current) return
    drawing.current = null
    end()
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
  const known = things.filter((thing) => Object.hasOwn(drawers, thing))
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
        ref={keepTouches}
        viewBox="0 0 1 1"
        aria-hidden="true"
        strokeWidth={PEN_WIDTH}
        onPointerDown={down}
        onPointerMove={(event) =>
          event.pointerId === drawing.current &&
          extend(readPointerPath(event.currentTarget, event.nativeEvent))
        }
        onPointerUp={(event) => up(event, finish)}
        // The browser has taken the touch for something else, such as a palm.
        onPointerCancel={(event) => up(event, undo)}
      >
        {lines.map((line, i) => (
          // A line of a single point is a dot, which needs a length to be drawn.
          // biome-ignore lint/suspicious/noArrayIndexKey: lines are only added at the end
          <polyline key={i} points={[...line, line[line.length - 1]].join(' ')} />
        ))}
      </svg>
      <SimpleGrid cols={known.length > 0 === (onDone !== undefined) ? 2 : 3} spacing={8}>
        <Button variant="default" disabled={!canUndo} onClick={undo}>
          {pageTexts.undo}
        </Button>
        <Button variant="default" disabled={lines.length === 0} onClick={() => replace([])}>
          {words.wipe}
        </Button>
        {known.length > 0 && (
          <Button
            variant="default"
            title={words.exampleHint}
            onClick={() =>
              replace(drawers[known[Math.floor(known.length * Math.random())]](Math.random))
            }
          >
            {words.example}
          </Button>
        )}
        {onDone && (
          <Button
            disabled={lines.length === 0}
            onClick={() => {
              onDone(rasterizeStrokes(lines, size))
              restart()
            }}
          >
            {words.keepDrawing}
          </Button>
        )}
      </SimpleGrid>
    </Stack>
  )
}

/**
 * Chromium takes a quick line for a swipe, although nothing scrolls here, and the next tap for an
 * order to stop it. Then “Add” would do nothing. React's own listeners cannot prevent that, because
 * they are passive.
 */
function keepTouches(paper: SVGSVGElement) {
  const keep = (event: TouchEvent) => event.preventDefault()
  paper.addEventListener('touchstart', keep, { passive: false })
  return () => paper.removeEventListener('touchstart', keep)
}

type Drawing = readonly Stroke[]

/**
 * The lines on the paper, each of which can be undone, and so can wiping it.
 * @param onChange called when a line is finished, and after any other change
 */
function useDrawing(onChange: (lines: Drawing) => void) {
  /** the paper after each change, the latest last */
  const [versions, setVersions] = useState<readonly Drawing[]>([[]])
  // Several events may come before React draws again.
  const latest = useRef(versions)
  const show = (next: readonly Drawing[]) => {
    latest.current = next
    setVersions(next)
  }
  const linesOf = (all: readonly Drawing[]) => all[all.length - 1]
  const finish = () => onChange(linesOf(latest.current))
  return {
    lines: linesOf(versions),
    canUndo: versions.length > 1,
    begin: (line: Stroke) => show([...latest.current, [...linesOf(latest.current), line]]),
    extend(points: Stroke) {
      const lines = linesOf(latest.current)
      show([
        ...latest.current.slice(0, -1),
        [...lines.slice(0, -1), [...lines[lines.length - 1], ...points]],
      ])
    },
    finish,
    undo() {
      show(latest.current.slice(0, -1))
      finish()
    },
    replace(lines: Drawing) {
      show([...latest.current, lines])
      finish()
    },
    restart: () => show([[]]),
  }
}
