import { useElementSize } from '@mantine/hooks'
import { type KeyboardEvent, type PointerEvent, useState } from 'react'
import { formatNumber } from '../../../base/format.ts'
import type { ChartRow } from '../rows.ts'
import { chartTexts } from '../texts.ts'
import { EDGE, lineArea } from './Axes.tsx'
import { type ChartPlace, ChartTooltip, valuesText } from './ChartTooltip.tsx'
import { type ChartFrame, type FrameOf, frameOf } from './frame.ts'
import { Plot } from './Plot.tsx'
import type { ChartProps, EarlierLine } from './props.ts'

/** Between the line at the position that is read and the tooltip, in pixels. */
const TOOLTIP_GAP = 10

type Props = FrameOf & Pick<ChartProps, 'title' | 'xUnit' | 'counted' | 'format'> & { formatTick: ChartProps['format'] }

/** A chart as large as its card, with the exact values at the pointer, or at a position chosen with the arrow keys. */
export function ReadablePlot(props: Props) {
  const { title, xUnit, counted = 'step', format, rows, lines, earlier } = props
  const { ref, ...size } = useElementSize()
  const area = lineArea(size)
  const frame = area && frameOf(props, area)
  // A position and not an index, because rows come and go under a resting pointer.
  const [readAt, setReadAt] = useState<number | null>(null)
  const place = readAt === null ? undefined : nearest(placesOf(rows, earlier), readAt)
  const stop = () => setReadAt(null)
  const last = rows.at(-1)
  const current = place ?? last

  const point = ({ clientX, currentTarget }: PointerEvent) => {
    const { left, width } = currentTarget.getBoundingClientRect()
    if (frame) setReadAt(frame.placeAt((clientX - left) / width))
  }
  const press = (event: KeyboardEvent) => {
    const places = placesOf(rows, earlier)
    const from = place ? places.findIndex(({ x }) => x === place.x) : places.length
    const to = { ArrowLeft: from - 1, ArrowRight: from + 1, Home: 0, End: places.length - 1 }[event.key]
    if (to === undefined && event.key !== 'Escape') return
    event.preventDefault()
    if (to === undefined) stop()
    else setReadAt(places[Math.min(places.length - 1, Math.max(0, to))].x)
  }

  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on
    <div
      ref={ref}
      className="plot"
      role="group"
      aria-label={last ? `${title} at ${counted} ${last.step}: ${valuesText(last, lines, [], format)}` : title}
    >
      {frame && (
        <Plot {...props} {...size} frame={frame}>
          {place && <ValuesAt place={place} lines={lines} frame={frame} />}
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
            aria-valuetext={current && `${formatNumber(current.x)} ${xUnit}: ${valuesText(current, lines, earlier, format)}`}
            onPointerDown={point}
            onPointerMove={point}
            // Lifting a finger fires this event too. Then the values stay until something else is touched.
            onPointerLeave={({ pointerType }) => pointerType === 'mouse' && stop()}
            onBlur={stop}
            onKeyDown={press}
          />
        </Plot>
      )}
      {frame && place && (
        <div ref={(box) => putBeside(box, EDGE.left + frame.placeOf(place.x))} className="tooltip">
          <ChartTooltip place={place} lines={lines} earlier={earlier} xUnit={xUnit} counted={counted} format={format} />
        </div>
      )}
    </div>
  )
}

/** Puts the tooltip to the right of a position if there is room within the chart, else to its left. */
function putBeside(box: HTMLElement | null, place: number): void {
  if (!box?.parentElement) return
  const [toRight, toLeft] = [place + TOOLTIP_GAP, place - TOOLTIP_GAP - box.offsetWidth]
  box.style.left = `${toRight + box.offsetWidth <= box.parentElement.clientWidth ? toRight : Math.max(0, toLeft)}px`
}

/** A line at the position that is read, and a dot for each value there. */
function ValuesAt({ place, lines, frame }: { place: ChartPlace; lines: Props['lines']; frame: ChartFrame }) {
  const x = frame.placeOf(place.x)
  return (
    <>
      <line x1={x} x2={x} y2={frame.height} stroke="var(--axis)" />
      {lines.map(({ key, color }) => {
        const point = frame.point(place.x, place[key])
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
  places.reduce<ChartPlace | undefined>((best, place) => (best && Math.abs(best.x - x) <= Math.abs(place.x - x) ? best : place), undefined)
