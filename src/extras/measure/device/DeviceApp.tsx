import { proxy } from 'comlink'
import { readPageQuery } from '../../../app/api/base.ts'
import { Page } from '../../../app/api/side-page.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { connectJobGroup, describeBrowser } from '../../../app/api/threads.ts'
import { Card, CopyButton } from '../../../app/api/widgets.ts'
import { getErrorMessage, modelNames } from '../../../engine/index.ts'
import { requestOf } from './address.ts'
import type { DeviceSpeed, EngineSpeed } from './device-speed.ts'
import type { jobs, MeasureRequest } from './jobs.ts'
import { rateText, speedReport } from './report.ts'
import { texts } from './texts.ts'
import './device.css'
import { Button, Group, Progress } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'

/** Measures how fast this device trains. */
export function DeviceApp() {
  const { request, problems } = useMemo(() => requestOf(readPageQuery(), modelNames), [])
  const measurement = useMeasurement(request)
  const { speed, state, start, stop } = measurement
  return (
    <Page title={texts.title} subtitle={texts.subtitle} className="device">
      <div className="card">
        <p>{texts.introduction}</p>
        {problems.map((problem) => (
          <p key={problem} className="problem" role="alert">
            {problem}
          </p>
        ))}
        <Group gap={10}>
          <Button size="sm" onClick={state === 'running' ? stop : start}>
            {state === 'running' ? texts.stop : state === 'idle' ? texts.start : texts.again}
          </Button>
        </Group>
        {state === 'running' && (
          <Progress value={100 * doneOf(speed).share} aria-label={texts.title} />
        )}
        <p role="status">{statusOf(measurement)}</p>
      </div>
      {speed && <SpeedsCard speed={speed} />}
      {speed?.models.some(({ limits }) => limits) && <LimitsCard speed={speed} />}
      {speed && state === 'finished' && <ReportCard report={speedReport(speed, placeName())} />}
    </Page>
  )
}

const placeName = () =>
  `${describeBrowser(navigator.userAgent)}, ${navigator.hardwareConcurrency} cores`

/** How many speeds and limits are known. */
function doneOf(speed: DeviceSpeed | null) {
  const speeds = speed?.models.flatMap(({ engines }) => engines) ?? []
  const done = speeds.filter(
    ({ imagesPerSecond, problem }) => imagesPerSecond !== null || problem !== null,
  ).length
  const limits = speed?.models.filter((model) => model.limits).length ?? 0
  return {
    done,
    all: speeds.length,
    share: speed ? (done + limits) / (speeds.length + speed.models.length) : 0,
  }
}

function statusOf({ speed, state, problem }: Measurement): string {
  if (problem) return problem
  if (state === 'idle') return ''
  const { done, all } = doneOf(speed)
  if (state === 'running')
    return done > 0 && done === all ? texts.limits : texts.progress(done, all)
  const [best] = (speed?.models ?? [])
    .flatMap(({ model, engines }) => engines.map((engine) => ({ model, ...engine })))
    .filter(({ model }) => model === speed?.models[0].model)
    .sort((a, b) => (b.imagesPerSecond ?? 0) - (a.imagesPerSecond ?? 0))
  return best?.imagesPerSecond
    ? texts.finished(best.model, rateText(best.imagesPerSecond), texts.on[best.engine])
    : texts.nothing
}

/** Images a second, by model and engine. The fastest engine of each model is marked. */
function SpeedsCard({ speed: { models } }: { speed: DeviceSpeed }) {
  return (
    <Card title={texts.speeds} help={texts.speedsHelp} className="figures">
      <HeadedTable
        heads={[texts.model, ...models[0].engines.map(({ engine }) => texts.engines[engine])]}
      >
        {models.map(({ model, engines }) => {
          const best = Math.max(...engines.map(({ imagesPerSecond }) => imagesPerSecond ?? 0))
          return (
            <tr key={model}>
              <th scope="row">{model}</th>
              {engines.map((one) => (
                <td
                  key={one.engine}
                  data-best={(best > 0 && one.imagesPerSecond === best) || undefined}
                >
                  <Speed {...one} />
                </td>
              ))}
            </tr>
          )
        })}
      </HeadedTable>
      {models.flatMap(({ model, engines }) =>
        engines
          .filter(({ problem }) => problem !== null)
          .map(({ engine, problem }) => (
            <p key={`${model} ${engine}`} className="dim">
              {model}, {texts.engines[engine]}: {problem}
            </p>
          )),
      )}
    </Card>
  )
}

function Speed({ imagesPerSecond, problem, tested }: EngineSpeed) {
  if (problem !== null) return texts.failed
  if (imagesPerSecond === null) return '…'
  return <span title={tested ? texts.tested : undefined}>{rateText(imagesPerSecond)}</span>
}

const percent = (share: number | null | undefined) =>
  share == null ? '–' : `${(100 * share).toFixed(0)} %`

/** What the device reaches at all, and how much of it a training step uses. */
function LimitsCard({ speed: { adapter, models, peakGflops, memoryGBs } }: { speed: DeviceSpeed }) {
  const hasMemory = models.some(({ limits }) => limits?.shareOfMemory != null)
  return (
    <Card title={texts.what} help={texts.whatHelp} className="figures">
      <dl className="device-facts">
        <dt>{texts.card}</dt>
        <dd>{adapter ?? texts.noGpu}</dd>
        {peakGflops !== null && <dt>{texts.peakOf}</dt>}
        {peakGflops !== null && <dd>{rateText(peakGflops)} GFLOP/s</dd>}
        {memoryGBs !== null && <dt>{texts.memoryOf}</dt>}
        {memoryGBs !== null && <dd>{rateText(memoryGBs)} GB/s</dd>}
      </dl>
      <HeadedTable
        className="device-limits"
        heads={[texts.model, texts.peak, ...(hasMemory ? [texts.memory] : []), texts.slowest]}
      >
        {models.map(({ model, limits }) => (
          <tr key={model}>
            <th scope="row">{model}</th>
            <td>{percent(limits?.shareOfPeak)}</td>
            {hasMemory && <td>{percent(limits?.shareOfMemory)}</td>}
            <td>
              {limits?.slowest.map(({ kernel, size, share }) => (
                <div key={`${kernel} ${size}`}>
                  {percent(share)} {kernel} <span className="dim">{size}</span>
                </div>
              )) ?? '…'}
            </td>
          </tr>
        ))}
      </HeadedTable>
    </Card>
  )
}

/** Everything that was measured, as one block to copy. */
function ReportCard({ report }: { report: string }) {
  return (
    <Card title={texts.report} help={texts.reportHelp} className="figures">
      <Group>
        <CopyButton value={report}>
          {({ copied, copy }) => (
            <Button size="sm" variant="default" onClick={copy}>
              {copied ? texts.copied : texts.copy}
            </Button>
          )}
        </CopyButton>
      </Group>
      <pre className="device-report">{report}</pre>
    </Card>
  )
}

interface Measurement {
  /** everything known so far; null before the first result */
  speed: DeviceSpeed | null
  state: 'idle' | 'running' | 'finished'
  problem: string | null
}

const idle: Measurement = { speed: null, state: 'idle', problem: null }

/** Measures in a thread, which ends with the measurement or the page. */
function useMeasurement(request: MeasureRequest) {
  const [measurement, setMeasurement] = useState(idle)
  const [stopping, setStopping] = useState<AbortController | null>(null)
  useEffect(() => () => stopping?.abort(), [stopping])
  const end = (problem: string | null) => {
    setMeasurement((current) => ({ ...current, state: 'finished', problem }))
    setStopping(null)
  }
  const start = () => {
    const next = new AbortController()
    const show = (speed: DeviceSpeed) => setMeasurement((current) => ({ ...current, speed }))
    connectJobGroup<typeof jobs>('measure')
      .inThread((jobs) => jobs.measureDevice(request, proxy(show)), next.signal)
      .then(
        () => end(null),
        (error: unknown) => end(getErrorMessage(error)),
      )
    setMeasurement({ ...idle, state: 'running' })
    setStopping(next)
  }
  return { ...measurement, start, stop: () => end(null) }
}
