/*
 * The HTML report of a run: its results, settings, charts and shards. A seat is one worker of the
 * run, with its name.
 */

import {
  buildRunFileName,
  formatBytes,
  formatCount,
  formatDuration,
  formatNumber,
  formatPercent,
  formatStep,
  listClassNames,
  pageTexts,
} from '../../../../app/api/base.ts'
import { chartTexts } from '../../../../app/api/charts.ts'
import type { MetricsStore } from '../../../../app/api/records.ts'
import {
  findLatestClassAccuracies,
  formatRunEpsilon,
  formatRunScore,
  getAlgorithmTitle,
  getShardTexts,
  listFormattedSettings,
  listSecondaryMetrics,
  type StoredRun,
  shardTexts,
  toMetricHeader,
} from '../../../../app/api/records.ts'
import {
  computeSpectralGap,
  describeTestSets,
  formatMetricLines,
  summarizeRun,
} from '../../../../cluster/index.ts'
import {
  findPartnerKind,
  getDataNouns,
  getPrivacyUnit,
  getTask,
  isTimeVarying,
  payloadKinds,
  type RunConfig,
  usesClientSampling,
} from '../../../../engine/index.ts'
import { escapeText } from '../../figures/drawing.ts'
import {
  type Facts,
  renderFactsTable,
  renderFigure,
  renderHeatTable,
  renderPage,
  renderSection,
} from './html.ts'
import { reportTexts } from './texts.ts'

interface DrawnChart {
  title: string
  svg: string
}

/**
 * Writes a run's report as a single HTML file, which needs no script, no other file and no network.
 */
export function renderRunReport(
  run: StoredRun,
  metrics: MetricsStore,
  charts: readonly DrawnChart[],
): string {
  const metricsJsonl = formatMetricLines(toMetricHeader(run), metrics.sortedEvents())
  const changedSettings = listFormattedSettings(run.config).filter(
    ({ value, defaultValue }) => value !== defaultValue,
  )
  const subtitle = reportTexts.subtitle(
    getAlgorithmTitle(run.config.algorithm),
    run.end,
    new Date(run.endedAtMs).toISOString().slice(0, 16).replace('T', ' '),
  )
  return renderPage(
    run.name,
    `<p class="dim">${escapeText(subtitle)}</p>
${run.message ? `<p class="message">${escapeText(run.message)}</p>` : ''}
${renderSection(reportTexts.result, renderFactsTable(listResultFacts(run, metrics)))}
${renderSection(reportTexts.changed, changedSettings.length > 0 ? renderSettingsTable(changedSettings) : `<p>${escapeText(reportTexts.nothingChanged)}</p>`)}
${renderSection(reportTexts.charts, `<div class="charts">${charts.map(({ title, svg }) => renderFigure(title, svg)).join('')}</div>`)}
${renderClassSection(run.config, metrics, run.seats)}
${renderShardSection(run)}
${renderSection(reportTexts.settings, renderSettingsTable(listFormattedSettings(run.config)))}
${renderSection(reportTexts.metrics, `<p><a download="${escapeText(`${buildRunFileName(run.name, run.endedAtMs)}.jsonl`)}" href="data:application/jsonl;base64,${encodeBase64(metricsJsonl)}">${escapeText(reportTexts.download(formatBytes(metricsJsonl.length)))}</a></p>`)}`,
  )
}

function renderSettingsTable(settings: ReturnType<typeof listFormattedSettings>): string {
  const rows = settings.map(
    ({ label, value, defaultValue }) =>
      `<tr${value === defaultValue ? '' : ' class="changed"'}><th scope="row">${escapeText(label)}</th><td>${escapeText(value)}</td><td class="dim">${escapeText(defaultValue)}</td></tr>`,
  )
  const headerCells = reportTexts.settingColumns
    .map((name) => `<th scope="col">${escapeText(name)}</th>`)
    .join('')
  return `<table><thead><tr>${headerCells}</tr></thead><tbody>${rows.join('')}</tbody></table>`
}

function listResultFacts(
  { id, end, config, backends, simulated, parameters: parameterCount, seats, figures }: StoredRun,
  metrics: MetricsStore,
): Facts {
  const {
    accuracy,
    loss,
    consensusDistance,
    sentBytes,
    clientBytes,
    relativeCommunicationCost,
    tested,
    wallSeconds,
    imagesPerSecond,
    parametersSha256,
    steps,
    regression,
    classification,
  } = summarizeRun({ run: id, simulated, config, backends }, end, metrics.lastEvents())
  const labels = reportTexts.facts
  const scoreLabels = chartTexts.results[getTask(config)]
  const spectralGap = findPartnerKind(config) === 'neighbors' ? computeSpectralGap(config) : null
  const backendNames = [...new Set(backends.flatMap((backend) => backend?.name ?? []))]
  const bytesByKind = payloadKinds
    .filter((kind) => sentBytes.byKind[kind] > 0)
    .map((kind) => `${chartTexts.sentParts[kind]} ${formatBytes(sentBytes.byKind[kind])}`)
  const samplesClients = usesClientSampling(config)
  const facts: (readonly [string, string | null])[] = [
    [scoreLabels.averaged, formatRunScore(config, { accuracy, loss, regression }, 'averaged')],
    [
      scoreLabels.mean,
      samplesClients ? null : formatRunScore(config, { accuracy, loss, regression }, 'mean'),
    ],
    [
      scoreLabels.worst,
      samplesClients ? null : formatRunScore(config, { accuracy, loss, regression }, 'worst'),
    ],
    ['Averaged model tested on', describeTestSets(tested, config).averaged],
    ['Workers tested on', samplesClients ? null : describeTestSets(tested, config).own],
    ...listSecondaryMetrics({ regression, classification }),
    [
      labels.consensus,
      samplesClients || consensusDistance === null ? null : formatNumber(consensusDistance),
    ],
    [chartTexts.sentByClients, clientBytes ? formatBytes(clientBytes) : null],
    [labels.sent, formatBytes(figures.sentBytes)],
    [
      labels.sentByAll,
      [formatBytes(sentBytes.payload + sentBytes.framing), ...bytesByKind].join(', '),
    ],
    [
      labels.rcc,
      relativeCommunicationCost === null ? null : formatPercent(relativeCommunicationCost),
    ],
    [labels.epsilon(getPrivacyUnit(config)), formatRunEpsilon(config, simulated, metrics)],
    [samplesClients ? labels.rounds : labels.steps, formatCount(steps)],
    [labels.seconds, formatDuration(wallSeconds)],
    [
      labels.rate(getDataNouns(config.dataset)),
      imagesPerSecond === null ? null : formatNumber(imagesPerSecond),
    ],
    [
      labels.workers,
      `${seats.map(({ name }) => name).join(', ')}${simulated ? ` (${pageTexts.simulated})` : ''}`,
    ],
    [labels.backend, backendNames.length > 0 ? backendNames.join(', ') : null],
    [labels.parameters, parameterCount === null ? null : formatCount(parameterCount)],
    [
      isTimeVarying(config.topology) ? labels.meanGap : labels.gap,
      spectralGap === null ? null : formatNumber(spectralGap),
    ],
    [labels.sha256, parametersSha256],
    [labels.run, id],
  ]
  return facts.flatMap(([name, value]): Facts => (value === null ? [] : [[name, value]]))
}

function renderClassSection(
  config: RunConfig,
  metrics: MetricsStore,
  seats: StoredRun['seats'],
): string {
  const classAccuracies = findLatestClassAccuracies(metrics)
  if (
    !classAccuracies ||
    classAccuracies.workers[0].accuracies.length === 0 ||
    getTask(config) !== 'classification'
  )
    return ''
  const { step, workers, averaged } = classAccuracies
  const workerColumns = workers.map(({ rank, accuracies }) => ({
    name: seats[rank]?.name ?? String(rank),
    values: accuracies,
  }))
  const averagedColumns = averaged ? [{ name: chartTexts.lines.averaged, values: averaged }] : []
  const showsOnlyAveraged = averaged && usesClientSampling(config)
  const columns = showsOnlyAveraged ? averagedColumns : [...workerColumns, ...averagedColumns]
  const table = renderHeatTable(
    listClassNames(config, workers[0].accuracies.length),
    columns,
    (value) => String(Math.round(100 * value)),
    1,
  )
  return renderSection(
    `${shardTexts.accuracyTitle} (${getShardTexts(config).accuracyUnit(formatStep(config, step))})`,
    table,
  )
}

function renderShardSection({ shards, seats, config }: StoredRun): string {
  if (!shards || shards.length === 0 || usesClientSampling(config)) return ''
  const columns = shards.map((values, rank) => ({
    name: seats[rank]?.name ?? String(rank),
    values,
  }))
  return renderSection(
    getShardTexts(config).label,
    renderHeatTable(
      listClassNames(config, shards[0].length),
      columns,
      formatCount,
      Math.max(1, ...shards.flat()),
    ),
  )
}

/**
 * Encodes text as base64. `btoa` needs bytes as characters, and these are converted in chunks,
 * since a call takes only so many arguments.
 */
function encodeBase64(text: string): string {
  const bytes = new TextEncoder().encode(text)
  const parts: string[] = []
  const CHUNK_BYTES = 0x8000
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES)
    parts.push(String.fromCharCode(...bytes.subarray(start, start + CHUNK_BYTES)))
  return btoa(parts.join(''))
}
