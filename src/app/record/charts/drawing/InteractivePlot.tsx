/*
 * A plot that fills its card and reacts to the user. A cursor, moved by the pointer or the arrow
 * keys, shows the exact values at one position. Dragging, or the keys + and -, zoom the x axis. The
 * plot's frame holds its size and axes, and converts between values and pixels.
 */

import { useElementSize } from '@mantine/hooks'
import { type KeyboardEvent, type PointerEvent, useState } from 'react'
import { formatNumber } from '../../../base/format.ts'
import { type ChartRow, highKey } from '../rows.ts'
import { chartTexts } from '../texts.ts'
import { AXIS_MARGIN_PX, computePlotArea } from './Axes.tsx'
import { type ChartPosition, ChartTooltip, describeValues } from './ChartTooltip.tsx'
import { type ChartFrame, computeFrame, type FrameInput } from './frame.ts'
import { Plot } from './Plot.tsx'
import type { ChartProps, EarlierLine } from './props.ts'
import { resetZoom, setCursor, setZoom, useSharedAxes } from './shared-axis.ts'

/** The gap between the cursor's line and the tooltip. */
const TOOLTIP_GAP_PX = 10
/** A shorter drag counts as a click. */
const MIN_DRAG_PX = 8
/**
 * The smallest zoom range, as a fraction of its upper end. The labels of an axis have four digits,
 * which could not tell the ends of a smaller range apart.
 */
const MIN_ZOOM_FRACTION = 0.005

/**
 * `incidents` (events such as a worker that left) and `freezes` (where BatchNorm freezes) are marks
 * on the x axis. They are only passed on to `Plot`, which draws them.
 */
type Props = FrameInput &
  Pick<ChartProps, 'title' | 'xUnit' | 'stepOrRound' | 'format' | 'incidents' | 'freezes'> & {
    formatTick: ChartProps['format']
  }

export function InteractivePlot(props: Props) {
  const { title, xUnit, stepOrRound = 'step', format, rows, lines, earlierLines, zoom } = props
  const { ref, ...size } = useElementSize()
  const area = computePlotArea(size)
  const frame = area && computeFrame(props, area)
  const cursorX = useSharedAxes(({ cursor }) => (cursor?.xUnit === xUnit ? cursor.x : null))
  const [dragStartX, setDragStartX] = useState<number | null>(null)
  const positions = listCursorPositions(rows, earlierLines).filter(
    ({ x }) => !zoom || (x >= zoom[0] && x <= zoom[1]),
  )
  const cursorPosition = cursorX === null ? undefined : findNearestPosition(positions, cursorX)
  const hideCursor = () => setCursor(null)
  const lastRow = rows.at(-1)
  const screenReaderPosition = cursorPosition ?? lastRow
  const dragRangePx =
    frame && dragStartX !== null && cursorX !== null
      ? [dragStartX, cursorX].map(frame.xToPixel).sort((a, b) => a - b)
      : null

  const handlePointer = ({
    type,
    button,
    clientX,
    currentTarget,
    pointerId,
    pointerType,
  }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    const x = frame?.fractionToX(Math.min(1, Math.max(0, (clientX - left) / width))) ?? 0
    setCursor({ xUnit, x })
    // On a touch screen, dragging moves the cursor and does not zoom.
    const isPrimaryPress = type === 'pointerdown' && button === 0
    if (!isPrimaryPress || pointerType === 'touch') return
    currentTarget.setPointerCapture(pointerId)
    setDragStartX(x)
  }
  const zoomToPixels = (rangePx: number[]) => {
    const [from, to] = rangePx.map((xPx) => frame?.fractionToX(xPx / frame.width) ?? 0)
    if (to - from > MIN_ZOOM_FRACTION * to) setZoom(xUnit, [from, to])
  }
  const endDrag = () => {
    if (dragRangePx && dragRangePx[1] - dragRangePx[0] > MIN_DRAG_PX) zoomToPixels(dragRangePx)
    setDragStartX(null)
  }
  const handleKey = (event: KeyboardEvent) => {
    const { key, ctrlKey, metaKey, altKey } = event
    // Keys with these modifiers are the browser's shortcuts.
    if (!frame || ctrlKey || metaKey || altKey) return
    const index = cursorPosition ? positions.indexOf(cursorPosition) : positions.length
    const indexByKey = {
      ArrowLeft: index - 1,
      ArrowRight: index + 1,
      Home: 0,
      End: positions.length,
    }
    const nextIndex: number | undefined = indexByKey[key as keyof typeof indexByKey]
    if (nextIndex !== undefined && positions.length > 0) {
      setCursor({ xUnit, x: positions[Math.min(positions.length - 1, Math.max(0, nextIndex))].x })
    } else if (key === '+' || key === '=') {
      // Each end of the axis moves halfway toward the cursor.
      const cursorPx = cursorPosition ? frame.xToPixel(cursorPosition.x) : frame.width
      zoomToPixels([cursorPx / 2, (frame.width + cursorPx) / 2])
    } else if (key === '-') resetZoom(xUnit)
    else if (key === 'Escape') hideCursor()
    else return
    event.preventDefault()
  }
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on
    <div
      ref={ref}
      className="plot"
      role="group"
      aria-label={
        lastRow
          ? `${title} at ${stepOrRound} ${lastRow.step}: ${describeValues(lastRow, lines, [], format)}`
          : title
      }
    >
      {frame && (
        <Plot {...props} {...size} frame={frame}>
          {cursorPosition && <Cursor position={cursorPosition} lines={lines} frame={frame} />}
          {dragRangePx && (
            <rect
              x={dragRangePx[0]}
              width={dragRangePx[1] - dragRangePx[0]}
              height={frame.height}
              fill="var(--accent)"
              opacity={0.15}
            />
          )}
          <rect
            width={frame.width}
            height={frame.height}
            className="plot-reader"
            role="slider"
            tabIndex={0}
            aria-label={chartTexts.readValues(title)}
            aria-valuemin={0}
            aria-valuemax={Math.max(lastRow?.x ?? 0, screenReaderPosition?.x ?? 0)}
            aria-valuenow={screenReaderPosition?.x ?? 0}
            aria-valuetext={
              screenReaderPosition &&
              `${formatNumber(screenReaderPosition.x)} ${xUnit}: ${describeValues(screenReaderPosition, lines, earlierLines, format)}`
            }
            onPointerDown={handlePointer}
            onPointerMove={handlePointer}
            onLostPointerCapture={endDrag}
            onDoubleClick={() => resetZoom(xUnit)}
            // Lifting a finger fires this event too, but the values should stay until something
            // else is touched.
            onPointerLeave={({ pointerType }) => pointerType === 'mouse' && hideCursor()}
            onBlur={hideCursor}
            onKeyDown={handleKey}
          />
        </Plot>
      )}
      {frame && cursorPosition && (
        <div
          ref={(tooltip) =>
            placeTooltip(tooltip, AXIS_MARGIN_PX.left + frame.xToPixel(cursorPosition.x))
          }
          className="tooltip"
        >
          <ChartTooltip
            position={cursorPosition}
            lines={lines}
            earlierLines={earlierLines}
            xUnit={xUnit}
            stepOrRound={stepOrRound}
            format={format}
          />
        </div>
      )}
    </div>
  )
}

/**
 * Puts the tooltip to the right of the cursor if it fits within the chart, and otherwise to its
 * left.
 */
function placeTooltip(tooltip: HTMLElement | null, cursorPx: number): void {
  if (!tooltip?.parentElement) return
  const leftPxIfRightOfCursor = cursorPx + TOOLTIP_GAP_PX
  const leftPxIfLeftOfCursor = Math.max(0, cursorPx - TOOLTIP_GAP_PX - tooltip.offsetWidth)
  const fitsRightOfCursor =
    leftPxIfRightOfCursor + tooltip.offsetWidth <= tooltip.parentElement.clientWidth
  tooltip.style.left = `${fitsRightOfCursor ? leftPxIfRightOfCursor : leftPxIfLeftOfCursor}px`
}

/** Draws a vertical line at the cursor, and a dot for each value there. */
function Cursor({
  position,
  lines,
  frame,
}: {
  position: ChartPosition
  lines: Props['lines']
  frame: ChartFrame
}) {
  const x = frame.xToPixel(position.x)
  return (
    <>
      <line x1={x} x2={x} y2={frame.height} stroke="var(--axis)" />
      {lines.map(({ key, color, isLayer }) => {
        // In a stacked area chart, the dot sits on the layer's upper edge and not at its own value.
        const dotKey = isLayer ? highKey(key) : key
        const point = frame.toPixels(position.x, position[dotKey])
        return point && <circle key={key} cx={point[0]} cy={point[1]} r={2.5} fill={color} />
      })}
    </>
  )
}

/**
 * Lists the positions that the cursor snaps to: the rows of the run on screen, and beyond its end
 * the points of the longest earlier run.
 */
function listCursorPositions(
  rows: readonly ChartRow[],
  earlierLines: readonly EarlierLine[],
): ChartPosition[] {
  const endX = rows.at(-1)?.x ?? Number.NEGATIVE_INFINITY
  const getEndX = ({ points }: EarlierLine) => points.at(-1)?.x ?? 0
  const [longestLine] = earlierLines.toSorted((a, b) => getEndX(b) - getEndX(a))
  const pointsBeyondEnd = (longestLine?.points ?? []).filter(({ x }) => x > endX)
  return [...rows, ...pointsBeyondEnd.map(({ x }) => ({ x }))]
}

const findNearestPosition = (positions: readonly ChartPosition[], x: number) =>
  positions.reduce<ChartPosition | undefined>(
    (best, position) =>
      best && Math.abs(best.x - x) <= Math.abs(position.x - x) ? best : position,
    undefined,
  )
