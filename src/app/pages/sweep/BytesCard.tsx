import { useElementSize } from '@mantine/hooks'
import { axisLabelOf, niceTicks, placeOn } from '../../../export/index.ts'
import { formatPercent, formatPlace } from '../../base/format.ts'
import { workerColor } from '../../base/theme.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Marks } from '../../base/widgets/Marker.tsx'
import { Axes, lineArea } from '../../record/charts/drawing/Axes.tsx'
import { linePath } from '../../record/charts/drawing/frame.ts'
import type { SweepCurve } from './curves.ts'
import { texts } from './texts.ts'

/** Accuracy against bytes sent, with a line for each row of the table and a mark at its end. */
export default function BytesCard({ curves, unit }: { curves: SweepCurve[]; unit: string }) {
  const { ref, ...size } = useElementSize()
  const area = lineArea(size)
  // A single worker sends nothing, which a logarithmic axis cannot show.
  const sending = curves
    .map((curve) => ({ ...curve, points: curve.points.filter(({ sentBytes }) => sentBytes > 0) }))
    .filter(({ points }) => points.length > 0)
  return (
    <Card
      title={sending.some(({ row }) => row.r2) ? texts.r2Bytes : texts.bytes}
      unit={unit}
      help={texts.bytesHelp}
      className="chart"
      empty={sending.length === 0 && texts.empty}
    >
      <div ref={ref} className="plot" role="img" aria-label={endsOf(sending)}>
        {area && <Drawing curves={sending} size={size} area={area} />}
      </div>
    </Card>
  )
}

function endsOf(curves: SweepCurve[]): string {
  const ends = curves.map(({ method, points }) => {
    const { sentBytes, mean } = points[points.length - 1]
    return `${method.name}: ${formatPercent(mean)} after ${formatPlace(sentBytes / 1e6)} MB`
  })
  return `${texts.bytes}. ${ends.join('; ')}`
}

interface Size {
  width: number
  height: number
}

const percentTick = (value: number) => `${value} %`

function Drawing({ curves, size, area }: { curves: SweepCurve[]; size: Size; area: Size }) {
  const megabytes = curves.flatMap(({ points }) => points.map(({ sentBytes }) => sentBytes / 1e6))
  const tops = curves.flatMap(({ row, points }) => [row.accuracy?.interval?.[1] ?? 0, ...points.map(({ mean }) => mean)])
  const across = niceTicks({ min: Math.min(...megabytes), max: Math.max(...megabytes) }, { log: true, count: 5 })
  const up = niceTicks({ min: 0, max: Math.min(100, 100 * Math.max(...tops)) }, { log: false, count: 5, fromZero: true })
  const x = (megabytes: number) => area.width * placeOn(across.domain, true, megabytes)
  // Confidence intervals from Student's t can go beyond 0 and 100 %.
  const y = (fraction: number) => area.height * (1 - (100 * Math.min(1, Math.max(0, fraction))) / up.domain[1])
  return (
    <Axes
      {...size}
      x={{ ...across, log: true }}
      formatX={formatPlace}
      y={{ ...up, log: false }}
      formatY={percentTick}
      xUnit={axisLabelOf(
        'megabytes',
        curves.map(({ method }) => method),
      )}
    >
      {curves.map(({ rank, row, points }, i) => {
        const places = points.map(({ sentBytes, mean }) => [x(sentBytes / 1e6), y(mean)] as const)
        const end = places[places.length - 1]
        const interval = row.accuracy?.interval
        // Intervals are drawn side by side, because those of algorithms that send the same amount would cover each other.
        const beside = end[0] + 2 * (i - (curves.length - 1) / 2)
        return (
          <g key={rank} stroke={workerColor(rank)} fill="none">
            <path d={linePath(places)} strokeWidth={1.25} strokeOpacity={0.6} />
            {interval && <path d={`M${beside} ${y(interval[0])}V${y(interval[1])}`} strokeWidth={1.5} />}
            <Marks rank={rank} points={[end]} scale={1.3} />
          </g>
        )
      })}
    </Axes>
  )
}
