// Trains the main job with and without gradient tracking, and writes the recording that the page
// plays. It takes about 40 core-minutes.
//   npx tsx scripts/tools/record-main-job.mts [--with FOLDER] [--without FOLDER]    A folder is that of such a run, if it has been trained already.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { RecordedRun } from '../../src/app/dashboard/pull/Recording.tsx'
import { pullFrameOf } from '../../src/app/record/pull/plane.ts'
import { labScript, projectFolder } from '../../src/cli/system/paths.ts'
import { readMetricHeader, readMetricLine, sketchedStepsIn } from '../../src/cluster/index.ts'
import { commandOf, repetitionOf } from '../../src/library/index.ts'
import { readFlags } from '../harness.mts'

const mainJob = 'simulate --recipe cifar10-resnet20 --backend int16'
/**
 * Gossip with GT-Muon's optimizer and hyperparameters. The rate is also the one that was tuned for
 * it (docs/cifar10.md).
 */
const control = `${mainJob} --algorithm d-psgd --optimizer muon --optimizer-matrix-beta 0.8 --learning-rate 0.015 --schedule linear --batch-size 64 --freeze-batch-norm 0.75`

function trained(command: string): string {
  const out = mkdtempSync(path.join(tmpdir(), 'tabswarm-recording-'))
  execFileSync(process.execPath, [labScript, ...command.split(' '), '--out', out], {
    stdio: 'inherit',
  })
  return path.join(out, readdirSync(out)[0])
}

function recorded(folder: string): RecordedRun {
  const [first, ...lines] = readFileSync(path.join(folder, 'metrics.jsonl'), 'utf8')
    .trim()
    .split('\n')
  const { config } = readMetricHeader(first)
  const events = lines.map((line, i) => readMetricLine(line, i + 2))
  const finished = events.find((event) => event.type === 'finished')
  if (!finished) throw new Error(`${folder}: this run has not finished`)
  return {
    command: commandOf(repetitionOf({ config }), 'lab'),
    parametersSha256: finished.parametersSha256,
    frames: sketchedStepsIn(events).map((step) => pullFrameOf(step, config.workers)),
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

const [folders] = readFlags({ with: undefined, without: undefined })
const runs = {
  without: recorded(folders.without ?? trained(control)),
  with: recorded(folders.with ?? trained(mainJob)),
}
const rounded = (key: string, value: unknown) =>
  typeof value === 'number' ? Number(value.toFixed(/^\d|Angle/.test(key) ? 2 : 4)) : value
writeFileSync(
  path.join(projectFolder, 'src/app/dashboard/pull/recorded-main-job.json'),
  `${JSON.stringify(runs, rounded)}\n`,
)
