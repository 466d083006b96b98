/*
 * Reads the run that `--resume` names. If it cannot continue, the error gives the command that
 * comes closest.
 */

import { existsSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import {
  CheckpointError,
  type OpenedCheckpoint,
  openCheckpoint,
  type RunSummary,
} from '../../cluster/index.ts'
import {
  getDataTraits,
  getProgressUnit,
  type RunConfig,
  readPastConfig,
} from '../../engine/index.ts'
import { formatDatasetFlagValue, toFlag } from '../../library/index.ts'
import { quoteShellWord, terminalCommand } from '../system/paths.ts'
import { openRangeReader } from '../system/read-files.ts'
import { endsLineAt } from './edited-metrics.ts'
import { applyRequestedLength } from './longer-run.ts'
import {
  CHECKPOINT_FILE,
  getRunCommandName,
  lockRunFolder,
  MODEL_FILE,
  ResultsError,
  readRunSummary,
} from './results.ts'
import type { InterruptedRun, UnsavedRun } from './types.ts'

/** The flags that were given together with --resume. */
type ResumeFlags = Record<string, unknown>

/**
 * Reads what --resume names: the folder of a run, or a file saved by the dashboard.
 * @throws ResultsError or CheckpointError if the run cannot continue; the message says what to do
 * instead
 */
export async function readInterruptedRun(
  resumePath: string,
  flags: ResumeFlags = {},
): Promise<InterruptedRun> {
  const pathStats = await stat(resumePath).catch(() => null)
  if (!pathStats)
    throw new ResultsError(
      `--resume got ${JSON.stringify(resumePath)}, which does not exist; expected the folder of a run`,
    )
  if (pathStats.isDirectory()) return lockAndReadRunFolder(resumePath, flags)
  const checkpoint = await readCheckpointFile(resumePath)
  // A checkpoint from a run's folder holds only the length of metrics.jsonl, instead of the
  // metrics.
  if (typeof checkpoint.metrics === 'number')
    throw new ResultsError(
      `--resume got ${JSON.stringify(resumePath)}; expected its folder, ${path.dirname(resumePath)}, where the metrics are`,
    )
  return { folder: null, checkpoint }
}

/**
 * Locks the folder if its run has no checkpoint yet, and loses nothing by beginning again. One that
 * began from a model's file or lost a worker would not be the same run.
 * @throws ResultsError if another process writes there
 */
export async function lockUnsavedRun(folder: string): Promise<UnsavedRun | undefined> {
  // The folder of a finished run may be read-only, so it is only locked if that can be of use.
  if (!(await canBeginAgain(folder))) return undefined
  const releaseLock = lockRunFolder(folder)
  if (await canBeginAgain(folder))
    return { folder, run: (await readRunSummary(folder))?.run, releaseLock }
  releaseLock()
  return undefined
}

async function canBeginAgain(folder: string): Promise<boolean> {
  const has = (name: string) => existsSync(path.join(folder, name))
  const config = await readFile(path.join(folder, 'config.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => null)
  if (!config || config.parent || has(CHECKPOINT_FILE)) return false
  const summary = await readRunSummary(folder)
  if (!summary) return !has(MODEL_FILE)
  return (summary.status === 'unfinished' || summary.steps === 0) && !summary.warnings?.length
}

async function lockAndReadRunFolder(folder: string, flags: ResumeFlags): Promise<InterruptedRun> {
  // Nobody writes to the folder of a finished run, which may be read-only.
  const isFinished = (await readRunSummary(folder))?.status === 'finished'
  const releaseLock = isFinished ? undefined : lockRunFolder(folder)
  try {
    return { folder, checkpoint: await readRunFolder(folder, flags), releaseLock }
  } catch (error) {
    releaseLock?.()
    throw error
  }
}

async function readRunFolder(folder: string, flags: ResumeFlags): Promise<OpenedCheckpoint> {
  const summary = await readRunSummary(folder)
  const checkpoint = await readFolderCheckpoint(folder)
  const configFile = path.join(folder, 'config.json')
  // The run writes a missing or damaged summary anew.
  if (!summary && checkpoint) return checkpoint
  if (!summary)
    throw new ResultsError(
      (await stat(configFile).catch(() => null))
        ? `the run in ${folder} ended before it was first saved. To begin anew, give --config ${quoteShellWord(configFile)} instead of --resume`
        : `--resume got ${JSON.stringify(folder)}, which is no folder of a run: it has no summary.json`,
    )
  const { status } = summary
  // A finished run can continue only if it has a checkpoint, and the flags ask for a longer run.
  if (status === 'finished' && !(checkpoint && applyRequestedLength(flags, checkpoint.config)))
    throw new ResultsError(await explainFinishedRun(folder, summary, flags, checkpoint !== null))
  if (checkpoint) return checkpoint
  throw new ResultsError(
    `the run in ${folder} ended before it was first saved. To begin anew: ${formatRestartCommand(folder, summary, flags)}`,
  )
}

/**
 * Returns the error for a finished run, with the command that trains it further. Runs of release
 * 0.2.0 and of sweeps have kept only their model, and no checkpoint.
 */
async function explainFinishedRun(
  folder: string,
  summary: RunSummary,
  flags: ResumeFlags,
  hasCheckpoint: boolean,
): Promise<string> {
  const finishedMessage = `the run in ${folder} is finished: there is nothing left to do.`
  if (hasCheckpoint)
    return `${finishedMessage} To make it longer than its ${summary.steps} ${getProgressUnit(summary.config)}s, add --steps, --epochs or --rounds with the new total`
  const modelFile = path.join(folder, MODEL_FILE)
  if (!(await stat(modelFile).catch(() => null)))
    return `${finishedMessage} To repeat it: ${formatRestartCommand(folder, summary, flags)}`
  const longerConfig = applyRequestedLength(flags, readPastConfig(summary.config))
  const stepsFlag = longerConfig ? ` --steps ${longerConfig.steps - summary.steps}` : ''
  return `${finishedMessage} It has no checkpoint, so a new run would repeat its batches, without its optimizer state. To train its model further: ${formatRestartCommand(folder, summary, flags)} --from ${quoteShellWord(modelFile)}${stepsFlag}`
}

/**
 * Returns the flags that locate the user's own data. No result file records them, so a command for
 * the same run must repeat them.
 */
export function listUserDataFlags({ dataset }: RunConfig, flags: ResumeFlags): string[] {
  if (getDataTraits({ dataset }).isLoadable) return []
  const flagsWithDataset: ResumeFlags = {
    ...flags,
    dataset: flags.dataset ?? formatDatasetFlagValue(dataset),
  }
  return ['dataset', 'owners', 'types', 'missing', 'notMissing', 'sheet'].flatMap((flag) =>
    flagsWithDataset[flag] === undefined
      ? []
      : [`${toFlag(flag)} ${quoteShellWord(String(flagsWithDataset[flag]))}`],
  )
}

/** Returns the command for a new run with the same settings. */
const formatRestartCommand = (
  folder: string,
  { config, simulated }: RunSummary,
  flags: ResumeFlags,
): string =>
  [
    `${terminalCommand} ${getRunCommandName({ simulated })} --config ${quoteShellWord(path.join(folder, 'config.json'))}`,
    ...listUserDataFlags(config, flags),
  ].join(' ')

/**
 * Reads the checkpoint in a folder; null if there is none. No process may be writing there.
 * @throws ResultsError or CheckpointError if it is damaged
 */
export async function readFolderCheckpoint(folder: string): Promise<OpenedCheckpoint | null> {
  const file = path.join(folder, CHECKPOINT_FILE)
  if (!(await stat(file).catch(() => null))) return null
  const checkpoint = await readCheckpointFile(file)
  const metricsFile = path.join(folder, 'metrics.jsonl')
  const { size } = await stat(metricsFile)
  if (typeof checkpoint.metrics !== 'number' || size < checkpoint.metrics)
    throw new ResultsError(
      `${metricsFile} has ${size} bytes, fewer than when the run was saved: it cannot go on`,
    )
  if (!(await endsLineAt(metricsFile, checkpoint.metrics)))
    throw new ResultsError(
      `${metricsFile} has been edited since the run was saved. Undo that change, so that the run can go on`,
    )
  return checkpoint
}

/**
 * Opens a checkpoint and reads every worker's state once, so that a damaged file is found before
 * the run continues. It reads one at a time, because all of them may not fit into memory.
 */
async function readCheckpointFile(file: string): Promise<OpenedCheckpoint> {
  try {
    const checkpoint = await openCheckpoint(await openRangeReader(file))
    for (let rank = 0; rank < checkpoint.readWorker.workerCount; rank++)
      await checkpoint.readWorker(rank)
    return checkpoint
  } catch (error) {
    throw error instanceof CheckpointError ? new CheckpointError(`${file} ${error.message}`) : error
  }
}
