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
  hasClients,
  isTimeVarying,
  payloadKinds,
  type RunConfig,
} from '../../../../engine/index.ts'
import { escapeText } from '../../figures/drawing.ts'
import { type Facts, figure, heatTable, htmlPage, keyTable, section } from './html.ts'
import { reportTexts } from './texts.ts'

interface DrawnChart {
  title: string
  svg: string
}

/**
 * Writes a run's report as a single HTML file, which needs no script, no other file and no network.
 */
export function reportHtml(
  run: StoredRun,
  metrics: MetricsStore,
  charts: readonly DrawnChart[],
): string {
  const lines = formatMetricLines(toMetricHeader(run), metrics.sortedEvents())
  const changed = listFormattedSettings(run.config).filter(
    ({ value, defaultValue }) => value !== defaultValue,
  )
  const subtitle = reportTexts.subtitle(
    getAlgorithmTitle(run.config.algorithm),
    run.end,
    new Date(run.endedAtMs).toISOString().slice(0, 16).replace('T', ' '),
  )
  return htmlPage(
    run.name,
    `<p class="dim">${escapeText(subtitle)}</p>
${run.message ? `<p class="message">${escapeText(run.message)}</p>` : ''}
${section(reportTexts.result, keyTable(resultOf(run, metrics)))}
${section(reportTexts.changed, changed.length > 0 ? settingsTable(changed) : `<p>${escapeText(reportTexts.nothingChanged)}</p>`)}
${section(reportTexts.charts, `<div class="charts">${charts.map(({ title, svg }) => figure(title, svg)).join('')}</div>`)}
${classSection(run.config, metrics, run.seats)}
${shardSection(run)}
${section(reportTexts.settings, settingsTable(listFormattedSettings(run.config)))}
${section(reportTexts.metrics, `<p><a download="${escapeText(`${buildRunFileName(run.name, run.endedAtMs)}.jsonl`)}" href="data:application/jsonl;base64,${base64(lines)}">${escapeText(reportTexts.download(formatBytes(lines.length)))}</a></p>`)}`,
  )
}

function settingsTable(settings: ReturnType<typeof listFormattedSettings>): string {
  const rows = settings.map(
    ({ label, value, defaultValue }) =>
      `<tr${value === defaultValue ? '' : ' class="changed"'}><th scope="row">${escapeText(label)}</th><td>${escapeText(value)}</td><td class="dim">${escapeText(defaultValue)}</td></tr>`,
  )
  const heads = reportTexts.settingColumns
    .map((name) => `<th scope="col">${escapeText(name)}</th>`)
    .join('')
  return `<table><thead><tr>${heads}</tr></thead><tbody>${rows.join('')}</tbody></table>`
}

function resultOf(
  { id, end, config, backends, simulated, parameters, seats }: StoredRun,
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
  const names = reportTexts.facts
  const results = chartTexts.results[getTask(config)]
  const gap = findPartnerKind(config) === 'neighbors' ? computeSpectralGap(config) : null
  const backendNames = [...new Set(backends.flatMap((backend) => backend?.name ?? []))]
  const kinds = payloadKinds
    .filter((kind) => sentBytes.byKind[kind] > 0)
    .map((kind) => `${chartTexts.sentParts[kind]} ${formatBytes(sentBytes.byKind[kind])}`)
  const many = hasClients(config)
  const facts: (readonly [string, string | null])[] = [
    [results.averaged, formatRunScore(config, { accuracy, loss, regression }, 'averaged')],
    [results.mean, many ? null : formatRunScore(config, { accuracy, loss, regression }, 'mean')],
    [results.worst, many ? null : formatRunScore(config, { accuracy, loss, regression }, 'worst')],
    ['Averaged model tested on', describeTestSets(tested, config).averaged],
    ['Workers tested on', many ? null : describeTestSets(tested, config).own],
    ...listSecondaryMetrics({ regression, classification }),
    [names.consensus, many || consensusDistance === null ? null : formatNumber(consensusDistance)],
    [chartTexts.sentByClients, clientBytes ? formatBytes(clientBytes) : null],
    [names.sent, formatBytes((sentBytes.payload + sentBytes.framing) / Math.max(1, seats.length))],
    [names.sentByAll, [formatBytes(sentBytes.payload + sentBytes.framing), ...kinds].join(', ')],
    [
      names.rcc,
      relativeCommunicationCost === null ? null : formatPercent(relativeCommunicationCost),
    ],
    [names.epsilon(getPrivacyUnit(config)), formatRunEpsilon(config, simulated, metrics)],
    [many ? names.rounds : names.steps, formatCount(steps)],
    [names.seconds, formatDuration(wallSeconds)],
    [
      names.rate(getDataNouns(config.dataset)),
      imagesPerSecond === null ? null : formatNumber(imagesPerSecond),
    ],
    [
      names.workers,
      `${seats.map(({ name }) => name).join(', ')}${simulated ? ` (${pageTexts.simulated})` : ''}`,
    ],
    [names.backend, backendNames.length > 0 ? backendNames.join(', ') : null],
    [names.parameters, parameters === null ? null : formatCount(parameters)],
    [
      isTimeVarying(config.topology) ? names.meanGap : names.gap,
      gap === null ? null : formatNumber(gap),
    ],
    [names.sha256, parametersSha256],
    [names.run, id],
  ]
  return facts.flatMap(([name, value]): Facts => (value === null ? [] : [[name, value]]))
}

function classSection(config: RunConfig, metrics: MetricsStore, seats: StoredRun['seats']): string {
  const latest = findLatestClassAccuracies(metrics)
  if (!latest || latest.workers[0].accuracies.length === 0 || getTask(config) !== 'classification')
    return ''
  const { step, workers, averaged } = latest
  const columns = [
    ...(averaged && hasClients(config)
      ? []
      : workers.map(({ rank, accuracies }) => ({
          name: seats[rank]?.name ?? String(rank),
          values: accuracies,
        }))),
    ...(averaged ? [{ name: chartTexts.lines.averaged, values: averaged }] : []),
  ]
  const table = heatTable(
    listClassNames(config, workers[0].accuracies.length),
    columns,
    (value) => String(Math.round(100 * value)),
    1,
  )
  return section(
    `${shardTexts.accuracyTitle} (${getShardTexts(config).accuracyUnit(formatStep(config, step))})`,
    table,
  )
}

function shardSection({ shards, seats, config }: StoredRun): string {
  if (!shards || shards.length === 0 || hasClients(config)) return ''
  const columns = shards.map((values, rank) => ({
    name: seats[rank]?.name ?? String(rank),
    values,
  }))
  return section(
    getShardTexts(config).label,
    heatTable(
      listClassNames(config, shards[0].length),
      columns,
      formatCount,
      Math.max(1, ...shards.flat()),
    ),
  )
}

/**
 * `btoa` needs bytes as characters, and a function call can only take so many arguments at once.
 */
function base64(text: string): string {
  const bytes = new TextEncoder().encode(text)
  const parts: string[] = []
  for (let from = 0; from < bytes.length; from += 0x8000)
    parts.push(String.fromCharCode(...bytes.subarray(from, from + 0x8000)))
  return btoa(parts.join(''))
}
