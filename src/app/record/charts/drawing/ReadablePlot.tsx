import { useElementSize } from '@mantine/hooks'
import { type KeyboardEvent, type PointerEvent, useState } from 'react'
import { formatNumber } from '../../../base/format.ts'
import { type ChartRow, highKey } from '../rows.ts'
import { chartTexts } from '../texts.ts'
import { EDGE, lineArea } from './Axes.tsx'
import { type ChartPlace, ChartTooltip, valuesText } from './ChartTooltip.tsx'
import { type ChartFrame, type FrameOf, frameOf } from './frame.ts'
import { Plot } from './Plot.tsx'
import type { ChartProps, EarlierLine } from './props.ts'
import { setCursor, setZoom, useSharedAxes } from './shared-axis.ts'

/** Between the line at the position that is read and the tooltip, in pixels. */
const TOOLTIP_GAP = 10
/** A shorter drag, in pixels, is a click. */
const MIN_DRAG = 8
/**
 * The labels of an axis have four digits, which could not tell the ends of a smaller share apart.
 */
const MIN_ZOOM = 0.005

type Props = FrameOf &
  Pick<ChartProps, 'title' | 'xUnit' | 'counted' | 'format' | 'incidents' | 'freezes'> & {
    formatTick: ChartProps['format']
  }

/**
 * A chart as large as its card, with the exact values at the pointer, or at a position chosen with
 * the arrow keys. Dragging zooms.
 */
export function ReadablePlot(props: Props) {
  const { title, xUnit, counted = 'step', format, rows, lines, earlier, zoom } = props
  const { ref, ...size } = useElementSize()
  const area = lineArea(size)
  const frame = area && frameOf(props, area)
  const readAt = useSharedAxes(({ cursor }) => (cursor?.xUnit === xUnit ? cursor.x : null))
  const [draggedFrom, setDraggedFrom] = useState<number | null>(null)
  const places = placesOf(rows, earlier).filter(({ x }) => !zoom || (x >= zoom[0] && x <= zoom[1]))
  const place = readAt === null ? undefined : nearest(places, readAt)
  const stop = () => setCursor(null)
  const last = rows.at(-1)
  const current = place ?? last
  const dragged =
    frame && draggedFrom !== null && readAt !== null
      ? [draggedFrom, readAt].map(frame.placeOf).sort((a, b) => a - b)
      : null

  const point = ({
    type,
    button,
    clientX,
    currentTarget,
    pointerId,
    pointerType,
  }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    const x = frame?.placeAt(Math.min(1, Math.max(0, (clientX - left) / width))) ?? 0
    setCursor({ xUnit, x })
    // A finger that moves along the plot reads it.
    if (type !== 'pointerdown' || button !== 0 || pointerType === 'touch') return
    currentTarget.setPointerCapture(pointerId)
    setDraggedFrom(x)
  }
  /** @param pixels the two ends */
  const zoomTo = (pixels: number[]) => {
    const [from, to] = pixels.map((at) => frame?.placeAt(at / frame.width) ?? 0)
    if (to - from > MIN_ZOOM * to) setZoom(xUnit, [from, to])
  }
  const endDrag = () => {
    if (dragged && dragged[1] - dragged[0] > MIN_DRAG) zoomTo(dragged)
    setDraggedFrom(null)
  }
  const press = (event: KeyboardEvent) => {
    const from = place ? places.indexOf(place) : places.length
    const { key, ctrlKey, metaKey, altKey } = event
    const to = { ArrowLeft: from - 1, ArrowRight: from + 1, Home: 0, End: places.length }[key]
    // With these, the keys are the browser's.
    if (!frame || ctrlKey || metaKey || altKey) return
    if (to !== undefined && places.length > 0)
      setCursor({ xUnit, x: places[Math.min(places.length - 1, Math.max(0, to))].x })
    else if (key === '+' || key === '=')
      zoomTo(
        [0, frame.width].map((end) => (end + (place ? frame.placeOf(place.x) : frame.width)) / 2),
      )
    else if (key === '-') setZoom(xUnit)
    else if (key === 'Escape') stop()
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
        last ? `${title} at ${counted} ${last.step}: ${valuesText(last, lines, [], format)}` : title
      }
    >
      {frame && (
        <Plot {...props} {...size} frame={frame}>
          {place && <ValuesAt place={place} lines={lines} frame={frame} />}
          {dragged && (
            <rect
              x={dragged[0]}
              width={dragged[1] - dragged[0]}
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
            aria-valuemax={Math.max(last?.x ?? 0, current?.x ?? 0)}
            aria-valuenow={current?.x ?? 0}
            aria-valuetext={
              current &&
              `${formatNumber(current.x)} ${xUnit}: ${valuesText(current, lines, earlier, format)}`
            }
            onPointerDown={point}
            onPointerMove={point}
            onLostPointerCapture={endDrag}
            onDoubleClick={() => setZoom(xUnit)}
            // Lifting a finger fires this event too. Then the values stay until something else is
            // touched.
            onPointerLeave={({ pointerType }) => pointerType === 'mouse' && stop()}
            onBlur={stop}
            onKeyDown={press}
          />
        </Plot>
      )}
      {frame && place && (
        <div ref={(box) => putBeside(box, EDGE.left + frame.placeOf(place.x))} className="tooltip">
          <ChartTooltip
            place={place}
            lines={lines}
            earlier={earlier}
            xUnit={xUnit}
            counted={counted}
            format={format}
          />
        </div>
      )}
    </div>
  )
}

/**
 * Puts the tooltip to the right of a position if there is room within the chart, else to its left.
 */
function putBeside(box: HTMLElement | null, place: number): void {
  if (!box?.parentElement) return
  const [toRight, toLeft] = [place + TOOLTIP_GAP, place - TOOLTIP_GAP - box.offsetWidth]
  box.style.left = `${toRight + box.offsetWidth <= box.parentElement.clientWidth ? toRight : Math.max(0, toLeft)}px`
}

/** A line at the position that is read, and a dot for each value there. */
function ValuesAt({
  place,
  lines,
  frame,
}: {
  place: ChartPlace
  lines: Props['lines']
  frame: ChartFrame
}) {
  const x = frame.placeOf(place.x)
  return (
    <>
      <line x1={x} x2={x} y2={frame.height} stroke="var(--axis)" />
      {lines.map(({ key, color, isLayer }) => {
        const point = frame.point(place.x, place[isLayer ? highKey(key) : key])
        return point && <circle key={key} cx={point[0]} cy={point[1]} r={2.5} fill={color} />
      })}
    </>
  )
}

/** The positions of all rows, then those of the longest earlier run beyond the end of this one. */
function placesOf(rows: readonly ChartRow[], earlier: readonly EarlierLine[]): ChartPlace[] {
  const end = rows.at(-1)?.x ?? Number.NEGATIVE_INFINITY
  const endOf = ({ points }: EarlierLine) => points.at(-1)?.x ?? 0
  const [longest] = earlier.toSorted((a, b) => endOf(b) - endOf(a))
  return [...rows, ...(longest?.points ?? []).flatMap(({ x }) => (x > end ? [{ x }] : []))]
}

const nearest = (places: readonly ChartPlace[], x: number) =>
  places.reduce<ChartPlace | undefined>(
    (best, place) => (best && Math.abs(best.x - x) <= Math.abs(place.x - x) ? best : place),
    undefined,
  )
