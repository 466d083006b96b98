/*
 * The footer of the communication chart: the upload so far by kind, and the time that a step spends
 * on computing and on communicating.
 */

import { getProgressUnit } from '../../../engine/index.ts'
import { formatBytes, formatNumber, formatPercent } from '../../base/format.ts'
import type { ShownRun } from '../../base/state.ts'
import { communicationChart } from '../../record/charts/bytes.ts'
import type { ChartRow } from '../../record/charts/rows.ts'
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
  /** the chart's last row, which has the megabytes sent so far for each kind of message */
  lastRow: ChartRow
}

export function CommunicationFacts({ run, metrics, lastRow }: Props) {
  // The chart has one stacked layer for each kind of message, and needs no lines of single workers.
  const chartLayers = communicationChart
    .listLines([])
    .filter(({ key, isLayer }) => isLayer && lastRow[key] !== undefined)
  return (
    <div className="communication-facts">
      <ul>
        {chartLayers.map(({ key, name, color }) => (
          <li key={key}>
            <i style={{ background: color }} /> {name}{' '}
            <b>{communicationChart.format(lastRow[key] ?? 0)}</b>
          </li>
        ))}
        {lastRow.control === undefined && <li>{texts.controlUnknown}</li>}
        <UncompressedUpload run={run} megabytes={lastRow.uncompressed} />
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
      <i className="dotted" /> {texts.uncompressed} <b>{communicationChart.format(megabytes)}</b>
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
