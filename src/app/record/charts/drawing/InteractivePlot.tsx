/*
 * A plot that fills its card and reacts to the user. A cursor, moved by the pointer or the arrow
 * keys, shows the exact values at one position. Dragging, or the keys + and -, zoom the x axis. The
 * plot's frame holds its size and axes, and converts between values and pixels.
 */

import { useElementSize } from '@mantine/hooks'
import { type KeyboardEvent, type PointerEvent, useState } from 'react'
import type { StepOrRound } from '../../../../engine/index.ts'
import type { LineChart } from '../../../../library/index.ts'
import { formatNumber } from '../../../base/format.ts'
import { chartTexts } from '../texts.ts'
import { AXIS_MARGIN_PX, computePlotArea } from './Axes.tsx'
import { ChartTooltip } from './ChartTooltip.tsx'
import { type ChartFrame, computeFrame } from './frame.ts'
import { Plot } from './Plot.tsx'
import {
  describeReadings,
  findLastPosition,
  findStep,
  listCursorPositions,
  listReadings,
  type Reading,
} from './readings.ts'
import { resetZoom, setCursor, setZoom, useSharedAxes, type Zoom } from './shared-axis.ts'

/** The gap between the cursor's line and the tooltip. */
const TOOLTIP_GAP_PX = 10
/** A shorter drag counts as a click. */
const MIN_DRAG_PX = 8
/**
 * The smallest zoom range, as a fraction of its upper end. The labels of an axis have four digits,
 * which could not tell the ends of a smaller range apart.
 */
const MIN_ZOOM_FRACTION = 0.005

interface Props {
  chart: LineChart
  stepOrRound: StepOrRound
  zoom?: Zoom
}

export function InteractivePlot({ chart, stepOrRound, zoom }: Props) {
  const xUnit = chart.x.label
  const { ref, ...size } = useElementSize()
  const area = computePlotArea(size)
  const frame = area && computeFrame(chart, area, zoom)
  const cursorX = useSharedAxes(({ cursor }) => (cursor?.xUnit === xUnit ? cursor.x : null))
  const [dragStartX, setDragStartX] = useState<number | null>(null)
  const listPositions = () =>
    listCursorPositions(chart).filter((x) => !zoom || (x >= zoom[0] && x <= zoom[1]))
  const cursorPosition =
    cursorX === null ? undefined : findNearestPosition(listPositions(), cursorX)
  const hasCursor = cursorPosition !== undefined
  const hideCursor = () => setCursor(null)
  const lastPosition = findLastPosition(chart)
  // Without a cursor, screen readers get the last values.
  const readPosition = cursorPosition ?? lastPosition
  const readings = readPosition === undefined ? [] : listReadings(chart, readPosition)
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
    const x = frame?.x.fromFraction(Math.min(1, Math.max(0, (clientX - left) / width))) ?? 0
    setCursor({ xUnit, x })
    // On a touch screen, dragging moves the cursor and does not zoom.
    const isPrimaryPress = type === 'pointerdown' && button === 0
    if (!isPrimaryPress || pointerType === 'touch') return
    currentTarget.setPointerCapture(pointerId)
    setDragStartX(x)
  }
  const zoomToPixels = (rangePx: number[]) => {
    const [from, to] = rangePx.map((xPx) => frame?.x.fromFraction(xPx / frame.width) ?? 0)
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
    const positions = listPositions()
    const index = hasCursor ? positions.indexOf(cursorPosition) : positions.length
    const indexByKey = {
      ArrowLeft: index - 1,
      ArrowRight: index + 1,
      Home: 0,
      End: positions.length,
    }
    const nextIndex: number | undefined = indexByKey[key as keyof typeof indexByKey]
    if (nextIndex !== undefined && positions.length > 0) {
      setCursor({ xUnit, x: positions[Math.min(positions.length - 1, Math.max(0, nextIndex))] })
    } else if (key === '+' || key === '=') {
      // Each end of the axis moves halfway toward the cursor.
      const cursorPx = hasCursor ? frame.xToPixel(cursorPosition) : frame.width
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
      aria-label={describeEnd(chart, lastPosition, stepOrRound)}
    >
      {frame && (
        <Plot chart={chart} {...size} frame={frame} zoom={zoom}>
          {hasCursor && <Cursor x={cursorPosition} readings={readings} frame={frame} />}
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
            aria-label={chartTexts.readValues(chart.title)}
            aria-valuemin={0}
            aria-valuemax={Math.max(lastPosition ?? 0, readPosition ?? 0)}
            aria-valuenow={readPosition ?? 0}
            aria-valuetext={
              readPosition === undefined
                ? undefined
                : `${formatNumber(readPosition)} ${xUnit}: ${describeReadings(chart, readings)}`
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
      {frame && hasCursor && (
        <div
          ref={(tooltip) =>
            placeTooltip(tooltip, AXIS_MARGIN_PX.left + frame.xToPixel(cursorPosition))
          }
          className="tooltip"
        >
          <ChartTooltip
            chart={chart}
            x={cursorPosition}
            readings={readings}
            stepOrRound={stepOrRound}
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

/** Names the chart for screen readers, with the last values of the run on screen. */
function describeEnd(chart: LineChart, lastPosition: number | undefined, stepOrRound: StepOrRound) {
  if (lastPosition === undefined) return chart.title
  const readings = listReadings(chart, lastPosition).filter(({ line }) => !line.letter)
  const step = findStep(readings)
  const position =
    step === undefined ? `${formatNumber(lastPosition)} ${chart.x.label}` : `${stepOrRound} ${step}`
  return `${chart.title} at ${position}: ${describeReadings(chart, readings)}`
}

/** Draws a vertical line at the cursor, and a dot for each value of the run on screen. */
function Cursor({ x, readings, frame }: { x: number; readings: Reading[]; frame: ChartFrame }) {
  const xPx = frame.xToPixel(x)
  return (
    <>
      <line x1={xPx} x2={xPx} y2={frame.height} stroke="var(--axis)" />
      {readings.map(({ line: { key, color, letter, isLayer }, point: { y, high = y } }) => {
        // In a stacked area chart, the dot sits on the layer's upper edge and not at its own value.
        const dot = !letter && frame.toPixels({ x, y: isLayer ? high : y })
        return dot && <circle key={key} cx={dot[0]} cy={dot[1]} r={2.5} fill={color} />
      })}
    </>
  )
}

const findNearestPosition = (positions: readonly number[], x: number) =>
  positions.reduce<number | undefined>(
    (best, position) =>
      best !== undefined && Math.abs(best - x) <= Math.abs(position - x) ? best : position,
    undefined,
  )
