// Trains the main job with each recorded algorithm, and writes the file that the page plays. Each
// run takes about 40 minutes on one core of a 2 GHz Xeon.
//   npx tsx scripts/tools/record-main-job.mts [--only gmc,d-sum] [--gmc FOLDER] ...
// Each id of recorded-runs.ts is a flag, which names the folder of that run if it is trained already.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import {
  type RecordedRun,
  type RecordedRunId,
  recordedRunIds,
  recordedRuns,
} from '../../src/app/dashboard/pull/recorded-runs.ts'
import { projectPullFrame } from '../../src/app/record/pull/plane.ts'
import { labScript, projectFolder } from '../../src/cli/system/paths.ts'
import { listSketchedSteps, readMetricHeader, readMetricLine } from '../../src/cluster/index.ts'
import { findFreezeStep } from '../../src/engine/index.ts'
import { buildRepeatCommand, formatRepeatCommand } from '../../src/library/index.ts'
import { readFlags } from '../support/harness.mts'

const FILE = path.join(projectFolder, 'src/app/dashboard/pull/recorded-main-job.json')

/** Returns the folder of the results. */
function train(id: RecordedRunId): string {
  const command =
    `simulate --recipe cifar10-resnet20 --backend int16 ${recordedRuns[id].flags}`.trim()
  const out = mkdtempSync(path.join(tmpdir(), 'tabswarm-recording-'))
  execFileSync(process.execPath, [labScript, ...command.split(' '), '--out', out], {
    stdio: 'inherit',
  })
  return path.join(out, readdirSync(out)[0])
}

function readRecordedRun(folder: string): RecordedRun {
  const [first, ...lines] = readFileSync(path.join(folder, 'metrics.jsonl'), 'utf8')
    .trim()
    .split('\n')
  const { config } = readMetricHeader(first)
  const events = lines.map((line, i) => readMetricLine(line, i + 2))
  const finished = events.find((event) => event.type === 'finished')
  if (!finished) throw new Error(`${folder}: this run has not finished`)
  return {
    command: formatRepeatCommand(buildRepeatCommand({ config }), 'lab'),
    seed: config.seed,
    parametersSha256: finished.parametersSha256,
    freezeStep: findFreezeStep(config),
    frames: listSketchedSteps(events).map((step) => projectPullFrame(step, config.workers)),
    evaluations: events.flatMap((event) =>
      event.type === 'evaluation' && event.rank === 0
        ? {
            step: event.step,
            accuracy: Number(event.averagedAccuracy),
            megabytes: event.payloadBytes / 1e6,
          }
        : [],
    ),
  }
}

const folderFlags = Object.fromEntries(recordedRunIds.map((id) => [id, ''])) as Record<
  RecordedRunId,
  string
>
const [{ only, ...folders }] = readFlags({ ...folderFlags, only: recordedRunIds.join() })
const chosenIds = only.split(',') as RecordedRunId[]
if (!chosenIds.every((id) => recordedRunIds.includes(id)))
  throw new Error(`--only: got ${only}; allowed: ${recordedRunIds.join(', ')}`)

const runs: Record<string, RecordedRun> = JSON.parse(readFileSync(FILE, 'utf8'))
const round = (key: string, value: unknown) =>
  typeof value === 'number' ? Number(value.toFixed(/^\d|Angle/.test(key) ? 2 : 4)) : value
for (const id of chosenIds) {
  runs[id] = readRecordedRun(folders[id] || train(id))
  writeFileSync(FILE, `${JSON.stringify(runs, round)}\n`)
}
