import { stat } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import {
  CheckpointError,
  type OpenedCheckpoint,
  openCheckpoint,
  type RunSummary,
} from '../../cluster/index.ts'
import { getProgressUnit, type RunConfig, readPastConfig, userDataOf } from '../../engine/index.ts'
import { formatDatasetFlagValue, toFlag } from '../../library/index.ts'
import { shellWord, shownCommand } from '../system/paths.ts'
import { openPieces } from '../system/read-files.ts'
import { withAskedLength } from './longer-run.ts'
import {
  CHECKPOINT_FILE,
  commandFor,
  MODEL_FILE,
  ResultsError,
  SAVE_MS,
  summaryIn,
} from './results.ts'

export interface InterruptedRun {
  /** null for a file saved by the dashboard, which contains the metrics too */
  folder: string | null
  saved: OpenedCheckpoint
  /** whether it goes on beyond its length, in a new folder */
  isLonger?: boolean
}

/** Flags that were given together with --resume. */
type Beside = Record<string, unknown>

/**
 * Reads what --resume names: the folder of a run, or a file saved by the dashboard.
 * @throws ResultsError or CheckpointError if the run cannot continue; the message says what to do
 * instead
 */
export async function readInterrupted(place: string, beside: Beside = {}): Promise<InterruptedRun> {
  const entry = await stat(place).catch(() => null)
  if (!entry)
    throw new ResultsError(
      `--resume got ${JSON.stringify(place)}, which does not exist; expected the folder of a run`,
    )
  if (entry.isDirectory()) return { folder: place, saved: await readFolder(place, beside) }
  const saved = await readSaved(place)
  if (typeof saved.metrics === 'number')
    throw new ResultsError(
      `--resume got ${JSON.stringify(place)}; expected its folder, ${path.dirname(place)}, where the metrics are`,
    )
  return { folder: null, saved }
}

async function readFolder(folder: string, beside: Beside): Promise<OpenedCheckpoint> {
  const summaryFile = path.join(folder, 'summary.json')
  const ended = await summaryIn(folder)
  if (!ended)
    throw new ResultsError(
      `--resume got ${JSON.stringify(folder)}, which is no folder of a run: it has no summary.json`,
    )
  const { status } = ended
  // Two processes must not write to the same folder. If the summary changes while we wait, the run
  // still goes on in another one.
  if (status === 'unfinished') {
    const { mtimeMs } = await stat(summaryFile)
    await setTimeout(Math.max(0, mtimeMs + 2 * SAVE_MS - Date.now()))
    if ((await stat(summaryFile)).mtimeMs !== mtimeMs)
      throw new ResultsError(`the run in ${folder} still goes on, in another process`)
  }
  const saved = await savedIn(folder)
  if (status === 'finished' && !(saved && withAskedLength(beside, saved.config)))
    throw new ResultsError(await finishedText(folder, ended, beside, saved !== null))
  if (saved) return saved
  throw new ResultsError(
    `the run in ${folder} ended before it was first saved. To begin anew: ${commandAnew(folder, ended, beside)}`,
  )
}

/**
 * Says which command trains a finished run further. Those of release 0.2.0 and of sweeps have kept
 * only their model.
 */
async function finishedText(
  folder: string,
  ended: RunSummary,
  beside: Beside,
  isSaved: boolean,
): Promise<string> {
  const isFinished = `the run in ${folder} is finished: there is nothing left to do.`
  if (isSaved)
    return `${isFinished} To make it longer than its ${ended.steps} ${getProgressUnit(ended.config)}s, add --steps, --epochs or --rounds with the new total`
  const model = path.join(folder, MODEL_FILE)
  if (!(await stat(model).catch(() => null)))
    return `${isFinished} To repeat it: ${commandAnew(folder, ended, beside)}`
  const longer = withAskedLength(beside, readPastConfig(ended.config))
  const steps = longer ? ` --steps ${longer.steps - ended.steps}` : ''
  return `${isFinished} It has no checkpoint, so a new run would repeat its batches, without its optimizer state. To train its model further: ${commandAnew(folder, ended, beside)} --from ${shellWord(model)}${steps}`
}

/**
 * No file says where the user's own pictures, texts or tables are, so a command for the same run
 * repeats these flags.
 */
export function flagsOfOwnData({ dataset }: RunConfig, beside: Beside): string[] {
  if (!userDataOf({ dataset })) return []
  const given: Beside = { ...beside, dataset: beside.dataset ?? formatDatasetFlagValue(dataset) }
  return ['dataset', 'owners', 'types', 'missing', 'notMissing', 'sheet'].flatMap((flag) =>
    given[flag] === undefined ? [] : [`${toFlag(flag)} ${shellWord(String(given[flag]))}`],
  )
}

/** The command for a new run with the same settings. */
const commandAnew = (folder: string, { config, simulated }: RunSummary, beside: Beside): string =>
  [
    `${shownCommand} ${commandFor({ simulated })} --config ${shellWord(path.join(folder, 'config.json'))}`,
    ...flagsOfOwnData(config, beside),
  ].join(' ')

/**
 * Reads the checkpoint in a folder; null if there is none. No process may be writing there.
 * @throws ResultsError or CheckpointError if it is damaged
 */
export async function savedIn(folder: string): Promise<OpenedCheckpoint | null> {
  const file = path.join(folder, CHECKPOINT_FILE)
  if (!(await stat(file).catch(() => null))) return null
  const saved = await readSaved(file)
  const { size } = await stat(path.join(folder, 'metrics.jsonl'))
  if (typeof saved.metrics !== 'number' || size < saved.metrics)
    throw new ResultsError(
      `${path.join(folder, 'metrics.jsonl')} has ${size} bytes, fewer than when the run was saved: it cannot go on`,
    )
  return saved
}

/**
 * Reads every worker once, so that a damaged file is found before the run continues. One at a time,
 * because all of them may not fit into memory.
 */
async function readSaved(file: string): Promise<OpenedCheckpoint> {
  try {
    const saved = await openCheckpoint(await openPieces(file))
    for (let rank = 0; rank < saved.config.workers; rank++) await saved.readWorker(rank)
    return saved
  } catch (error) {
    throw error instanceof CheckpointError ? new CheckpointError(`${file} ${error.message}`) : error
  }
}
