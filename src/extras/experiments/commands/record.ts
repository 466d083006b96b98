/*
 * `lab record`. A record is an entry of the leaderboard: a run's settings, results and hash, with
 * which anybody can repeat it. This command makes one from a run's folder, or runs one again to see
 * whether it holds.
 */

import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { simulateInProcess } from '../../../cli/commands/simulate.ts'
import { ensureDataset } from '../../../cli/datasets/prepare-dataset.ts'
import type { Extras } from '../../../cli/extras.ts'
import { createPositiveIntegerParser } from '../../../cli/flags/flag-values.ts'
import { executeRun } from '../../../cli/runs/planned-run.ts'
import { makeResultsFolder, ResultsError, readRunSummary } from '../../../cli/runs/results.ts'
import { Interrupted } from '../../../cli/system/interrupt.ts'
import { createProgressLine } from '../../../cli/system/progress.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'
import { readMetricHeader } from '../../../cluster/index.ts'
import { ConfigError, getErrorMessage, parseRunConfig } from '../../../engine/index.ts'
import {
  checkRecordSettings,
  compareWithRecord,
  computeOutcome,
  type RunRecord,
  type Verdict,
} from '../leaderboard/outcome.ts'
import { createRecord, formatRecord, hashDataset } from '../leaderboard/record.ts'
import { listDisqualifications } from '../leaderboard/tables.ts'
import { formatLeaderboard, readRecordFile } from './records.ts'

interface Flags {
  by?: string
  out?: string
  threads?: number
  backend?: string
  markdown?: boolean
}

/**
 * The exit code for each outcome of a check. A record is "reproduced" if accuracy and bytes match,
 * but the hash cannot match because the backend, the trainer or the copy of the data set
 * differs. Code 1 is taken: every command uses it for input that cannot be read or run.
 */
const exitCodes = { holds: 0, fails: 2, reproduced: 3 } satisfies Record<Verdict['status'], number>

export function recordCommand(extras: Extras): Command {
  return new Command('record')
    .description('Run a record again and say whether it holds, or make one of a finished run')
    .argument('<file-or-folder>', 'a record to check, or the folder of a run to make one of')
    .option('--by <name>', 'who has made the run; needed to make a record')
    .option(
      '--out <file-or-folder>',
      'the new record (default: record.json in the run’s folder), or the folder for the results of a check',
    )
    .option(
      '--threads <number>',
      'threads of a check; default: one for each core. The numbers are the same',
      createPositiveIntegerParser('--threads'),
    )
    .option(
      '--backend <name>',
      'backend of a check, such as wgsl for the GPU; default: that of the record, which alone gives its hash',
    )
    .option('--markdown', 'print the leaderboard of the records in this folder, as Markdown')
    .addHelpText(
      'after',
      '\nExit codes of a check: 0 it holds, 1 it cannot be read or run, 2 it does not hold,\n3 accuracy and bytes are reproduced, but another copy of the data set, another backend or an earlier trainer gave another hash.',
    )
    .action(async (target: string, flags: Flags) => {
      if (flags.markdown) process.stdout.write(await formatLeaderboard(target))
      else if ((await stat(target).catch(() => null))?.isDirectory())
        await makeRecord(target, flags)
      else await checkRecord(extras, target, flags)
    })
}

async function makeRecord(
  folder: string,
  { by, out = path.join(folder, 'record.json') }: Flags,
): Promise<void> {
  const run = await readFinishedRun(folder)
  if (by === undefined)
    throw new ConfigError([
      { field: '--by', message: 'got nothing; a record needs the name of who has made it' },
    ])
  // The run is validated first, so that no data set is downloaded for an invalid one.
  const unhashedRecord = createRecord(run, { by, dataSha256: null })
  const record = { ...unhashedRecord, dataSha256: await hashRecordData(unhashedRecord) }
  const inputs = ['summary.json', 'metrics.jsonl'].map((name) => path.join(folder, name))
  await writeOutput(out, formatRecord(record), { inputs })
  process.stdout.write(`${describeRecord(record)}written to ${out}\n`)
}

async function readFinishedRun(folder: string) {
  try {
    const summary = await readRunSummary(folder)
    if (summary?.schema !== 'tabswarm/summary/1') throw new Error('it has no summary.json of a run')
    const [header] = (await readFile(path.join(folder, 'metrics.jsonl'), 'utf8')).split('\n', 1)
    return { summary, from: readMetricHeader(header).from }
  } catch (error) {
    throw new ResultsError(
      `${folder} is not the folder of a run (${getErrorMessage(error)}); expected one that simulate has written, or a record`,
    )
  }
}

async function checkRecord(
  extras: Extras,
  file: string,
  { by, out = resolveDefaultPath('results'), threads, backend }: Flags,
): Promise<void> {
  if (by !== undefined)
    throw new ConfigError([
      {
        field: '--by',
        message: `got ${JSON.stringify(by)}; allowed with the folder of a run, and ${file} is none`,
      },
    ])
  const record = await readRecordFile(file)
  process.stdout.write(describeRecord(record))
  const verdict =
    checkRecordSettings(record) ?? (await repeatRecord(extras, record, { out, threads }, backend))
  process.stdout.write(
    [verdict.text, ...verdict.differences.map((line) => `  ${line}`), ''].join('\n'),
  )
  process.exitCode = exitCodes[verdict.status]
}

async function repeatRecord(
  extras: Extras,
  record: RunRecord,
  flags: { out: string; threads?: number },
  backend: string = record.config.backend,
): Promise<Verdict> {
  // The repetition is a new run, which today's trainer computes from its first step.
  const config = parseRunConfig({ ...record.config, backend, earlierTrainer: undefined })
  await makeResultsFolder(flags.out)
  const dataSha256 = await hashRecordData(record)
  if (dataSha256 !== record.dataSha256)
    process.stderr.write(
      `This copy of ${record.config.dataset} is not that of the record, so expect similar figures, not the same.\n`,
    )
  const { summary } = await executeRun(extras, { config, out: flags.out }, (run) =>
    simulateInProcess(run, flags),
  )
  if (summary.status !== 'finished') throw new Interrupted()
  return compareWithRecord(record, {
    dataSha256,
    result: computeOutcome(summary),
    backend: summary.workers[0].backend ?? backend,
  })
}

function hashRecordData({ config }: RunRecord): Promise<string | null> {
  const progressLine = createProgressLine(config.dataset)
  return hashDataset(config.dataset, (name) =>
    ensureDataset(name, {
      onProgress: ({ stage, fraction, detail }) => progressLine.update(stage, fraction, detail),
    }),
  )
}

/** Describes a record, and says whether it qualifies for the leaderboard. */
function describeRecord(record: RunRecord): string {
  const { accuracy, steps, bytes, images } = record.result
  const [bytesText, imagesText] = [bytes, images].map((count) => count.toLocaleString('en-US'))
  const issues = listDisqualifications(record).map(({ field, message }) => `  ${field}: ${message}`)
  return [
    `${record.by}: ${(100 * accuracy).toFixed(2)} % on ${record.config.dataset} after ${steps} steps, ${bytesText} bytes and ${imagesText} images`,
    issues.length === 0 ? 'It qualifies for the tables.' : 'It does not qualify for the tables:',
    ...issues,
    '',
  ].join('\n')
}
