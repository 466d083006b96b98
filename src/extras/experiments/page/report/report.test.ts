import { expect, it } from 'vitest'
import { listCharts } from '../../../../app/record/charts/index.ts'
import { createMetricsStore } from '../../../../app/record/metrics/store.fixture.ts'
import { buildExportedCharts } from '../../../../app/record/past-runs/exported-charts.ts'
import {
  type StoredRun,
  toMetricHeader,
  toReplayedRun,
  toStoredRun,
} from '../../../../app/record/past-runs/stored-run.ts'
import { formatMetricLines } from '../../../../cluster/index.ts'
import {
  evaluationEvent,
  sketchEvent,
  stepEvent,
} from '../../../../cluster/results/events.fixture.ts'
import { type MetricEvent, parseRunConfig } from '../../../../engine/index.ts'
import { escapeText } from '../../figures/drawing.ts'
import { renderRunReport } from './report.ts'

const EVIL = `</script><img src=x onerror="alert('1')"> & co`
const events: MetricEvent[] = [1, 2, 3].flatMap((step) => [
  stepEvent(0, step),
  stepEvent(1, step),
  sketchEvent(0, step),
  sketchEvent(1, step),
  evaluationEvent(0, step),
  evaluationEvent(1, step),
])
const metrics = createMetricsStore(events)
const run: StoredRun = {
  ...toStoredRun(
    {
      id: 'r1',
      config: parseRunConfig({ workers: 2, seed: 7, topology: 'chain' }),
      phase: 'failed',
      workers: [EVIL, 'Bo'].map((name) => ({ id: name, name, lost: false })),
      shards: [
        [30, 1],
        [0, 40],
      ],
      parameters: 10,
      message: EVIL,
      simulation: null,
    },
    metrics,
    { tabs: [] },
    0,
  ),
  name: EVIL,
}
const pictures = buildExportedCharts(toReplayedRun(run), metrics, {
  axis: 'steps',
  smoothing: 'strong',
  earlier: [],
})
const html = renderRunReport(
  run,
  metrics,
  pictures.map(({ title }) => ({ title, svg: `<svg><text>${escapeText(title)}</text></svg>` })),
)

it('escapes users’ text everywhere', () => {
  expect(html).not.toContain('<img')
  expect(html).not.toContain('<script')
  expect(html.split(escapeText(EVIL)).length).toBeGreaterThan(4)
  expect(escapeText('a\u0000<b>"\'&')).toBe('a&lt;b&gt;&quot;&#39;&amp;')
})

it('is self-contained, and refers to no other file', () => {
  expect(
    html.replaceAll(escapeText(EVIL), '').match(/https?:|url\(|src=|href="(?!data:)/),
  ).toBeNull()
})

it('has every chart, the settings that were changed, the classes, the shards and all metrics', () => {
  for (const { title } of pictures) expect(html).toContain(`>${title}`)
  expect(pictures).toHaveLength(listCharts('classification').length)
  const changed = html.slice(html.indexOf('Changed settings'), html.indexOf('Charts</h2>'))
  expect(changed).toContain('<td>chain</td><td class="dim">ring</td>')
  expect(changed).not.toContain('Batch size')
  expect(html).toMatch(/Per-class accuracy .*after step 3/)
  expect(html).toContain('Images by class and worker')
  const [, encoded] = /base64,([^"]+)"/.exec(html) ?? []
  expect(Buffer.from(encoded, 'base64').toString()).toBe(
    formatMetricLines(toMetricHeader(run), metrics.sortedEvents()),
  )
})
