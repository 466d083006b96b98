import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { createMetricHeader } from '../../cluster/index.ts'
import { parseRunConfig, type RunConfig } from '../../engine/index.ts'
import { checkDraft, formatEventsCsv, resolveDraftConfig, toDraft } from '../../library/index.ts'
import { readArchivedRun } from '../record/past-runs/archive.ts'
import { readMetrics } from '../record/past-runs/metrics-file.ts'
import { toImportedRun, toReplayedRun } from '../record/past-runs/stored-run.ts'
import { decodeLesson } from './lessons/code.ts'
import { listTrialDrafts } from './lessons/position.ts'
import { readRunFile } from './past-runs/run-files.ts'
import { parseUrl } from './url-state.ts'

/** Reads a file that a release has stored, from src/cluster/results/released. */
const stored = (name: string) =>
  readFileSync(new URL(`../../cluster/results/released/${name}`, import.meta.url))

describe('the page opens what releases have stored', () => {
  it.each([
    [
      'c548bf4',
      {
        topology: 'exponential',
        algorithm: { id: 'd2' },
        evaluateAveraged: 'always',
        evaluateBetweenRounds: false,
      },
    ],
    [
      '41407ff',
      {
        topology: 'ring',
        algorithm: { id: 'gt-dsum', localSteps: 4 },
        evaluateBetweenRounds: false,
      },
    ],
  ])('recordings of %s', async (release, config) => {
    const { header, metrics, isTruncated } = await readMetrics(
      new Blob([stored(`${release}/metrics.jsonl`)]),
    )
    expect({ cutOff: isTruncated, events: metrics.eventCount }).toEqual({
      cutOff: false,
      events: 14,
    })
    const run = toReplayedRun(toImportedRun(header, metrics, 0))
    expect(run.config).toMatchObject(config)
    expect(Object.keys(run.config)).toEqual(Object.keys(parseRunConfig({})))
  })

  it.each(['c548bf4', '41407ff'])('runs that the browser kept for %s', (release) => {
    const [run] = readArchivedRun(JSON.parse(stored(`${release}/kept-run.json`).toString()))
    expect(Object.keys(run.config)).toEqual(Object.keys(parseRunConfig({})))
    expect(run.figures.steps).toBe(4)
    expect(
      readArchivedRun({ ...run, config: { ...run.config, version: 99 } as RunConfig }),
    ).toEqual([])
  })

  it('checkpoints', async () => {
    const { checkpoint, metrics } = await readRunFile(
      new File([stored('41407ff/saved-run.npz')], 'saved-run.npz'),
    )
    expect(checkpoint.workers.map(({ steps }) => steps)).toEqual([3])
    expect(checkpoint.config).toMatchObject({ algorithm: { id: 'local' }, steps: 6 })
    expect(metrics.maxStep).toBe(3)
  })

  it('shared lessons, with the settings of their steps', () => {
    const lesson = decodeLesson(stored('41407ff/lesson.txt').toString().trim())
    expect(lesson).toMatchObject({ title: 'Two workers' })
    const [, tracking] = listTrialDrafts({ lesson, step: 1, code: null })
    expect(toDraft(resolveDraftConfig(tracking))).toMatchObject({
      model: 'cnn-tiny',
      alpha: '0.1',
      steps: '8',
      'algorithm.id': 'gt-dsum',
      'algorithm.localSteps': '4',
    })
  })

  it('links', () => {
    const { draft, simulated, problems } = parseUrl(
      new URL('http://localhost/?simulated=true&workers=3&algorithm.id=cser&epochs=2'),
    )
    expect({ simulated, problems }).toEqual({ simulated: true, problems: [] })
    const expected = {
      workers: 3,
      epochs: 2,
      model: 'cnn-tiny',
      algorithm: { id: 'cser', nesterov: true },
    }
    expect(checkDraft(draft).config).toMatchObject(expected)
  })
})

it('the CSV begins with the columns of 071fe518, in their order: programs may find them by place', () => {
  const columns = stored('071fe518/columns.csv').toString().trim()
  const config = parseRunConfig({})
  const [, now] = formatEventsCsv(
    createMetricHeader({ run: 'r', simulated: true, config }),
    [],
  ).split('\r\n')
  expect(`${now},`).toMatch(new RegExp(`^${columns},`))
})
