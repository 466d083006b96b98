import type { StepOrRound } from '../../../../engine/index.ts'
import { formatNumber } from '../../../base/format.ts'
import { Marker } from '../../../base/widgets/Marker.tsx'
import type { CurvePoint } from '../../past-runs/earlier-runs.ts'
import { RunSample } from '../../past-runs/RunSample.tsx'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import { chartTexts } from '../texts.ts'
import type { ChartLine, EarlierLine } from './props.ts'

/**
 * A position whose values can be read. Beyond the end of the run, only earlier runs have values,
 * and the position has no step.
 */
export type ChartPlace = Partial<ChartRow> & { x: number }

interface Props {
  place: ChartPlace
  lines: ChartLine[]
  earlier: readonly EarlierLine[]
  xUnit: string
  counted: StepOrRound
  format: (value: number) => string
}

/** Most workers in one tooltip. A longer list would not fit into the chart. */
const MAX_WORKERS = 8

/** The exact values at one position. An earlier run shows its last value up to there. */
export function ChartTooltip({ place, lines, earlier, xUnit, counted, format }: Props) {
  const shown = lines.filter(({ key }) => place[key] !== undefined)
  const workers = shown.filter(({ rank }) => rank !== null)
  const listed = [...shown.filter(({ rank }) => rank === null), ...workers.slice(0, MAX_WORKERS)]
  return (
    <>
      <strong>
        {[
          ...(place.step === undefined ? [] : [`${counted} ${place.step}`]),
          ...(xUnit === `${counted}s` && place.step !== undefined
            ? []
            : [`${formatNumber(place.x)} ${xUnit}`]),
        ].join(' · ')}
      </strong>
      <table>
        <tbody>
          {listed.map(({ key, name, rank, color, width, dash, ofSeeds }) => (
            <tr key={key}>
              <td>
                {rank === null ? (
                  <svg width="12" height="8" aria-hidden="true">
                    <line
                      x1="0"
                      x2="12"
                      y1="4"
                      y2="4"
                      stroke={color}
                      strokeWidth={width}
                      strokeDasharray={dash}
                    />
                  </svg>
                ) : (
                  <Marker rank={rank} color={color} size={10} />
                )}
              </td>
              <td dir="auto">{name}</td>
              <td className="number">
                {format(place[key] ?? Number.NaN)}
                {ofSeeds && (
                  <span className="dim">{` (${format(place[lowKey(key)] ?? Number.NaN)} to ${format(place[highKey(key)] ?? Number.NaN)})`}</span>
                )}
                {place[rawKey(key)] !== undefined && (
                  <Raw text={format(place[rawKey(key)] ?? Number.NaN)} />
                )}
              </td>
            </tr>
          ))}
          {earlier.flatMap(({ id, name, look, points }) => {
            const point = lastBefore(points, place.x)
            return point === undefined
              ? []
              : [
                  <tr key={id}>
                    <td>
                      <RunSample look={look} />
                    </td>
                    <td className="tooltip-run cut" dir="auto">
                      {name}
                    </td>
                    <td className="number">
                      {format(point.y)}
                      {point.raw !== undefined && <Raw text={format(point.raw)} />}
                    </td>
                  </tr>,
                ]
          })}
        </tbody>
      </table>
      {workers.length > MAX_WORKERS && (
        <div className="dim">and {workers.length - MAX_WORKERS} more</div>
      )}
    </>
  )
}

const Raw = ({ text }: { text: string }) => (
  <span className="dim">{` (${chartTexts.smoothing.raw} ${text})`}</span>
)

/** The last point of an earlier run up to a position. */
const lastBefore = (points: readonly CurvePoint[], place: number) =>
  points.findLast(({ x }) => x <= place)

/** The same values as one sentence, for people who hear them. */
export function valuesText(
  place: ChartPlace,
  lines: Props['lines'],
  earlier: Props['earlier'],
  format: Props['format'],
): string {
  const own = lines.flatMap(({ key, name }) =>
    place[key] === undefined ? [] : [`${name} ${format(place[key])}`],
  )
  return [
    ...own,
    ...earlier.flatMap(({ name, points }) => {
      const point = lastBefore(points, place.x)
      return point ? [`${name} ${format(point.y)}`] : []
    }),
  ].join(', ')
}
