/*
 * The page "How fast is my device?". It times training on each engine (a backend of the lab, or
 * TensorFlow.js), and shows the speeds, the bottlenecks and a report to copy.
 */

import { proxy } from 'comlink'
import { readPageQuery } from '../../../app/api/base.ts'
import { Page } from '../../../app/api/side-page.ts'
import { HeadedTable } from '../../../app/api/tables.ts'
import { connectJobGroup, describeBrowser } from '../../../app/api/threads.ts'
import { Card, CopyButton } from '../../../app/api/widgets.ts'
import { getErrorMessage, modelNames } from '../../../engine/index.ts'
import { parseMeasureRequest } from './address.ts'
import type { DeviceSpeed, EngineSpeed } from './device-speed.ts'
import type { jobs, MeasureRequest } from './jobs.ts'
import { formatSpeed, formatSpeedReport } from './report.ts'
import { texts } from './texts.ts'
import './device.css'
import { Button, Group, Progress } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'

export function DeviceApp() {
  const { request, problems } = useMemo(() => parseMeasureRequest(readPageQuery(), modelNames), [])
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
            {buttonLabels[state]}
          </Button>
        </Group>
        {state === 'running' && (
          <Progress value={100 * countProgress(speed).share} aria-label={texts.title} />
        )}
        <p role="status">{formatStatus(measurement)}</p>
      </div>
      {speed && <SpeedsCard speed={speed} />}
      {speed?.models.some(({ limits: bottlenecks }) => bottlenecks) && (
        <BottlenecksCard speed={speed} />
      )}
      {speed && state === 'finished' && (
        <ReportCard report={formatSpeedReport(speed, describeDevice())} />
      )}
    </Page>
  )
}

const describeDevice = () =>
  `${describeBrowser(navigator.userAgent)}, ${navigator.hardwareConcurrency} cores`

/**
 * Counts the finished speed measurements. `share` is the fraction of all work that is done, which
 * also includes profiling each model to find its bottlenecks (`limits`).
 */
function countProgress(speed: DeviceSpeed | null) {
  const engineSpeeds = speed?.models.flatMap(({ engines }) => engines) ?? []
  const doneCount = engineSpeeds.filter(
    ({ imagesPerSecond, problem }) => imagesPerSecond !== null || problem !== null,
  ).length
  const profiledCount = speed?.models.filter((model) => model.limits).length ?? 0
  return {
    doneCount,
    totalCount: engineSpeeds.length,
    share: speed ? (doneCount + profiledCount) / (engineSpeeds.length + speed.models.length) : 0,
  }
}

function formatStatus({ speed, state, problem }: Measurement): string {
  if (problem) return problem
  if (state === 'idle') return ''
  const { doneCount, totalCount } = countProgress(speed)
  if (state === 'running')
    return doneCount > 0 && doneCount === totalCount
      ? texts.profiling
      : texts.progress(doneCount, totalCount)
  // The summary names the fastest engine of the first model.
  const [fastestEngine] = (speed?.models ?? [])
    .flatMap(({ model, engines }) => engines.map((engine) => ({ model, ...engine })))
    .filter(({ model }) => model === speed?.models[0].model)
    .sort((a, b) => (b.imagesPerSecond ?? 0) - (a.imagesPerSecond ?? 0))
  return fastestEngine?.imagesPerSecond
    ? texts.finished(
        fastestEngine.model,
        formatSpeed(fastestEngine.imagesPerSecond),
        texts.enginePhrases[fastestEngine.engine],
      )
    : texts.nothingMeasured
}

/** Shows images per second, by model and engine. The fastest engine of each model is marked. */
function SpeedsCard({ speed: { models } }: { speed: DeviceSpeed }) {
  return (
    <Card title={texts.speeds} help={texts.speedsHelp} className="figures">
      <HeadedTable
        heads={[texts.model, ...models[0].engines.map(({ engine }) => texts.engines[engine])]}
      >
        {models.map(({ model, engines }) => {
          const bestSpeed = Math.max(...engines.map(({ imagesPerSecond }) => imagesPerSecond ?? 0))
          return (
            <tr key={model}>
              <th scope="row">{model}</th>
              {engines.map((engineSpeed) => (
                <td
                  key={engineSpeed.engine}
                  data-best={
                    (bestSpeed > 0 && engineSpeed.imagesPerSecond === bestSpeed) || undefined
                  }
                >
                  <SpeedCell {...engineSpeed} />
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

function SpeedCell({ imagesPerSecond, problem, tested: hasPassedSelfTest }: EngineSpeed) {
  if (problem !== null) return texts.failed
  if (imagesPerSecond === null) return '…'
  return (
    <span title={hasPassedSelfTest ? texts.selfTestPassed : undefined}>
      {formatSpeed(imagesPerSecond)}
    </span>
  )
}

const formatPercent = (share: number | null | undefined) =>
  share == null ? '–' : `${(100 * share).toFixed(0)} %`

/**
 * Shows the device's peak compute and memory bandwidth, and how much of them a training step uses.
 */
function BottlenecksCard({
  speed: { adapter, models, peakGflops, memoryGBs },
}: {
  speed: DeviceSpeed
}) {
  const hasMemoryShare = models.some(
    ({ limits: bottlenecks }) => bottlenecks?.shareOfMemory != null,
  )
  return (
    <Card title={texts.limitsTitle} help={texts.limitsHelp} className="figures">
      <dl className="device-facts">
        <dt>{texts.gpuLabel}</dt>
        <dd>{adapter ?? texts.noGpu}</dd>
        {peakGflops !== null && <dt>{texts.peakLabel}</dt>}
        {peakGflops !== null && <dd>{formatSpeed(peakGflops)} GFLOP/s</dd>}
        {memoryGBs !== null && <dt>{texts.memoryLabel}</dt>}
        {memoryGBs !== null && <dd>{formatSpeed(memoryGBs)} GB/s</dd>}
      </dl>
      <HeadedTable
        className="device-limits"
        heads={[
          texts.model,
          texts.peakShareColumn,
          ...(hasMemoryShare ? [texts.memoryShareColumn] : []),
          texts.slowest,
        ]}
      >
        {models.map(({ model, limits: bottlenecks }) => (
          <tr key={model}>
            <th scope="row">{model}</th>
            <td>{formatPercent(bottlenecks?.shareOfPeak)}</td>
            {hasMemoryShare && <td>{formatPercent(bottlenecks?.shareOfMemory)}</td>}
            <td>
              {bottlenecks?.slowest.map(({ kernel, size, share }) => (
                <div key={`${kernel} ${size}`}>
                  {formatPercent(share)} {kernel} <span className="dim">{size}</span>
                </div>
              )) ?? '…'}
            </td>
          </tr>
        ))}
      </HeadedTable>
    </Card>
  )
}

/** Shows all results as one block of text to copy. */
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
  /** All results so far, or null before the first. */
  speed: DeviceSpeed | null
  state: 'idle' | 'running' | 'finished'
  problem: string | null
}

const buttonLabels = { idle: texts.start, running: texts.stop, finished: texts.measureAgain }

const idleMeasurement: Measurement = { speed: null, state: 'idle', problem: null }

/** Measures in a thread, which ends with the measurement or the page. */
function useMeasurement(request: MeasureRequest) {
  const [measurement, setMeasurement] = useState(idleMeasurement)
  const [abortController, setAbortController] = useState<AbortController | null>(null)
  useEffect(() => () => abortController?.abort(), [abortController])
  const finish = (problem: string | null) => {
    setMeasurement((current) => ({ ...current, state: 'finished', problem }))
    setAbortController(null)
  }
  const start = () => {
    const controller = new AbortController()
    const showSpeed = (speed: DeviceSpeed) => setMeasurement((current) => ({ ...current, speed }))
    connectJobGroup<typeof jobs>('measure')
      .inThread((jobs) => jobs.measureDevice(request, proxy(showSpeed)), controller.signal)
      .then(
        () => finish(null),
        (error: unknown) => finish(getErrorMessage(error)),
      )
    setMeasurement({ ...idleMeasurement, state: 'running' })
    setAbortController(controller)
  }
  return { ...measurement, start, stop: () => finish(null) }
}
