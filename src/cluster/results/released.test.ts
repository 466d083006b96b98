import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import {
  chooseBackend,
  type MetricEvent,
  openBackend,
  readPastConfig,
  resolveStored,
} from '../../engine/index.ts'
import { readSweepSummary } from '../../extras/experiments/sweep/sweep-summary.ts'
import { simulate } from '../simulation/simulation.ts'
import { readMetricLine } from './metric-lines.ts'

/** A file that a release has written, from src/cluster/results/released. */
const stored = (name: string) =>
  readFileSync(new URL(`./released/${name}`, import.meta.url), 'utf8')

/**
 * Collects the types of values by their path, such as `accuracy.mean` → `number`. All items of a
 * list share one path.
 */
function kindsOf(
  value: unknown,
  place = '',
  kinds = new Map<string, Set<string>>(),
): Map<string, Set<string>> {
  const kind = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value
  kinds.set(place, (kinds.get(place) ?? new Set()).add(kind))
  if (value !== null && typeof value === 'object')
    for (const [name, part] of Object.entries(value))
      kindsOf(part, Array.isArray(value) ? `${place}[]` : `${place}.${name}`, kinds)
  return kinds
}

/**
 * Expects every key of the released file, and no new types of values there, so that programs can
 * still read such files.
 */
function expectKept(now: unknown, before: unknown): void {
  const kinds = kindsOf(JSON.parse(JSON.stringify(now)))
  for (const [place, known] of kindsOf(before)) {
    const types = kinds.get(place)
    expect({ place, found: types !== undefined }).toEqual({ place, found: true })
    expect({ place, new: [...(types ?? [])].filter((kind) => !known.has(kind)) }).toEqual({
      place,
      new: [],
    })
  }
}

it('a run of 41407ff that is repeated writes the same keys, the same kinds of values and the same numbers', async () => {
  const [, ...before] = stored('41407ff/metrics.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const summaryBefore = JSON.parse(stored('41407ff/summary.json'))
  const events: MetricEvent[] = []
  const { summary } = await simulate({
    run: 'again',
    config: resolveStored(JSON.parse(stored('41407ff/config.json'))).config,
    backend: await openBackend(await chooseBackend('simd')),
    onEvent: (event) => events.push(event),
  })
  // The RCC is a number or null in every release. That one computed none for gossip.
  expectKept(summary, {
    ...summaryBefore,
    config: readPastConfig(summaryBefore.config),
    relativeCommunicationCost: 0,
  })
  // So is the drift, which needs two averaged models. That release averaged this run only at its end.
  const withDrift = [...before, { type: 'evaluation', drift: 0 }]
  for (const type of ['step', 'evaluation', 'finished'])
    expectKept(
      events.filter((event) => event.type === type),
      withDrift.filter((event) => event.type === type),
    )
  expect(summary.parametersSha256).toBe(summaryBefore.parametersSha256)
})

it('reads every line of the metrics of each release', () => {
  for (const release of ['c548bf4', '41407ff'])
    for (const [i, line] of stored(`${release}/metrics.jsonl`)
      .trim()
      .split('\n')
      .slice(1)
      .entries())
      expect(readMetricLine(line, i + 2)).toMatchObject(JSON.parse(line))
})

it('reads the summary of a sweep', () => {
  const text = stored('41407ff/sweep-summary.json')
  expect(readSweepSummary(text)).toEqual(JSON.parse(text))
})
