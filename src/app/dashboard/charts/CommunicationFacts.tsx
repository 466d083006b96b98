/*
 * The footer of the communication chart: the upload so far by kind, and the time that a step spends
 * on computing and on communicating.
 */

import { getProgressUnit } from '../../../engine/index.ts'
import type { ChartLine } from '../../../library/index.ts'
import { formatBytes, formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { formatMegabytes } from '../../record/charts/bytes.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { measureStepCost } from '../../record/metrics/step-times.ts'
import { sendsLessThanFloat32 } from '../../record/metrics/traffic.ts'
import '../workers/time-parts.css'
import './communication.css'

const texts = chartTexts.communication

interface Props {
  run: ShownRun
  metrics: MetricsStore
  /** the chart's lines, whose last points have the megabytes sent so far */
  lines: readonly ChartLine[]
}

export function CommunicationFacts({ run, metrics, lines }: Props) {
  const totals = lines
    .map((line) => ({ ...line, megabytes: line.points.at(-1)?.y ?? Number.NaN }))
    .filter(({ megabytes }) => !Number.isNaN(megabytes))
  const findTotal = (lineName: string) => totals.find(({ name }) => name === lineName)?.megabytes
  // The chart has one stacked layer for each kind of message.
  const layers = totals.filter(({ isLayer }) => isLayer)
  return (
    <div className="communication-facts">
      <ul>
        {layers.map(({ name, color, megabytes }) => (
          <li key={name}>
            <i style={{ background: color }} /> {name} <b>{formatMegabytes(megabytes)}</b>
          </li>
        ))}
        {findTotal(texts.overhead.control) === undefined && <li>{texts.controlUnknown}</li>}
        <UncompressedUpload run={run} megabytes={findTotal(texts.uncompressed)} />
      </ul>
      <StepCost run={run} metrics={metrics} />
    </div>
  )
}

function UncompressedUpload({ run, megabytes }: { run: ShownRun; megabytes: number | undefined }) {
  if (!sendsLessThanFloat32(run.config)) return <li>{texts.notCompressed}</li>
  if (megabytes === undefined) return <li>{texts.uncompressedUnknown}</li>
  return (
    <li>
      <i className="dotted" /> {texts.uncompressed} <b>{formatMegabytes(megabytes)}</b>
    </li>
  )
}

function StepCost({ run, metrics }: Pick<Props, 'run' | 'metrics'>) {
  const cost = measureStepCost(metrics, run.config)
  if (!cost) return null
  const { parts, totalMs, bytesPerSecond } = cost
  return (
    <div className="step-cost">
      <p>
        <span>
          {texts.step(getProgressUnit(run.config), run.simulation !== null)}{' '}
          <b>{formatNumber(totalMs)} ms</b>
        </span>
        <span className="cost-bar" aria-hidden="true">
          {parts.map(({ part, ms }) => (
            <span
              key={part}
              className="time-part"
              data-part={part}
              style={{ flex: ms / totalMs }}
            />
          ))}
        </span>
        {bytesPerSecond !== null && (
          <span>
            {texts.rate} <b>{formatBytes(Math.round(bytesPerSecond))}/s</b>
          </span>
        )}
      </p>
      <p>
        {parts.map(({ part, ms }) => (
          <span key={part}>
            <i className="time-part" data-part={part} /> {texts.timeParts[part]}{' '}
            <b>{formatPercent(ms / totalMs)}</b>
          </span>
        ))}
      </p>
    </div>
  )
}
