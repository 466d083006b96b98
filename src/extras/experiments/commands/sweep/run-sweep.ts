/*
 * Runs a sweep on this machine: it computes runs from the queue, and collects all results. This
 * file also defines the flags that say how much of the machine a sweep may use.
 */

import { availableParallelism } from 'node:os'
import path from 'node:path'
import type { Command } from 'commander'
import {
  createNumberParser,
  createPositiveIntegerParser,
} from '../../../../cli/flags/flag-values.ts'
import { makeResultsFolder, ResultsError } from '../../../../cli/runs/results.ts'
import { tryLockFolder } from '../../../../cli/system/folder-lock.ts'
import { forgetChecksums } from '../../../../cli/system/output-checksums.ts'
import { quoteShellWord, terminalCommand } from '../../../../cli/system/paths.ts'
import { listPlanKeys } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { listPossibleRuns } from '../../sweep/tuning.ts'
import { ArtifactTransfer } from './artifact-transfer.ts'
import { collectSweep, getRunsFolder, readFolderSummary } from './collect.ts'
import { openEmbedded, openServer } from './database.ts'
import { migrateFolder, migrateQueue } from './migrate-folder.ts'
import { SweepProgress } from './progress.ts'
import { SweepQueue } from './queue.ts'
import { computeQueuedRuns } from './work.ts'

/** How this machine takes part in a sweep. */
export interface MachineFlags {
  threads: number
  /** the most runs at a time; default: one for each thread */
  parallel?: number
  /** seconds without a sign of life after which other machines take over this one's runs */
  lease: number
}

export function addMachineFlags(command: Command): Command {
  return command
    .option(
      '--threads <number>',
      'threads on this machine, for all runs together',
      createPositiveIntegerParser('--threads'),
      availableParallelism(),
    )
    .option(
      '--parallel <number>',
      'the most runs at a time; default: one for each thread, which is fastest, but takes most memory',
      createPositiveIntegerParser('--parallel'),
    )
    .option(
      '--lease <seconds>',
      'after this long without a sign of life, other machines take over the runs of one',
      createNumberParser('--lease', { min: 1 }),
      60,
    )
}

export interface RunSweepOptions extends MachineFlags {
  plan: SweepPlan
  /** the file that the plan was made from, for its data and its imported model */
  sweep?: SweepFile
  folder: string
  /**
   * URL of a PostgreSQL server, which other machines can use too. Without it, the queue is in the
   * folder.
   */
  queue?: string
  /** runs that are finished elsewhere, and are not computed again */
  known?: SweepSummary['runs']
  /** the command that continues the sweep after an interruption */
  resumeCommand: string
  /** When it fires, running runs are saved. */
  signal: AbortSignal
}

/** Keeps the folder's summary, tables and notebook if they have runs that the plan lacks. */
async function keepTablesOfOtherSettings(folder: string, plan: SweepPlan): Promise<void> {
  const plannedKeys = new Set(listPossibleRuns(plan).map(({ key }) => key))
  const earlierRuns = (await readFolderSummary(folder))?.runs ?? []
  if (earlierRuns.some(({ key }) => !plannedKeys.has(key))) await forgetChecksums(folder)
}

/**
 * Carries out a whole sweep, on this machine and on others that help.
 * @throws ResultsError, QueueError
 */
export async function runSweep(options: RunSweepOptions): Promise<SweepSummary> {
  const { folder } = options
  await makeResultsFolder(getRunsFolder(folder))
  const releaseLock = tryLockFolder(folder)
  if (!releaseLock)
    throw new ResultsError(
      `${folder} is in use by another sweep, which may be suspended. End that one, or name another --out. If it has a --queue, \`${terminalCommand} sweep work\` can help it`,
    )
  return runInLockedFolder(options).finally(releaseLock)
}

async function runInLockedFolder(options: RunSweepOptions): Promise<SweepSummary> {
  const {
    plan,
    sweep,
    folder,
    queue: serverUrl,
    threads,
    parallel = threads,
    lease: leaseSeconds,
    known: knownRuns = [],
    resumeCommand,
    signal: interruptSignal,
  } = options
  const failureController = new AbortController()
  const signal = AbortSignal.any([interruptSignal, failureController.signal])
  const progress = new SweepProgress()
  progress.prepare()
  const database = await (serverUrl
    ? openServer(serverUrl)
    : openEmbedded(path.join(folder, 'queue')))
  const queue = await SweepQueue.open(database, { threads, leaseSeconds, alone: !serverUrl })
  // With a server, the files of runs travel between machines through its database.
  const artifacts = serverUrl ? new ArtifactTransfer(database, queue.machineId) : null
  let isCollectingOver = false
  /** Stops both working and collecting if one of them fails. */
  const abortOnFailure = <Result>(task: Promise<Result>) =>
    task.catch((error) => {
      failureController.abort(error)
      throw error
    })
  try {
    await migrateFolder(folder, plan, sweep?.data)
    // The folder of a claim has no file, and always the same settings.
    if (sweep) await keepTablesOfOtherSettings(folder, plan)
    if (serverUrl) await migrateQueue(queue, plan)
    // An earlier start may have left runs in the queue that are no longer wanted. A server's queue
    // is not cleaned, because such runs could belong to another sweep.
    if (!serverUrl) await queue.removeWaitingRunsExcept(listPlanKeys(plan))
    if (sweep?.imported) await artifacts?.sendWeights(sweep.imported.values)
    const [computeOutcome, collectOutcome] = await Promise.allSettled([
      abortOnFailure(
        computeQueuedRuns({
          queue,
          artifacts,
          signal,
          threads,
          parallel,
          data: sweep?.data,
          imported: sweep?.imported,
          folder: artifacts ? path.join(folder, 'under-way') : getRunsFolder(folder),
          shouldStopWhenIdle: () => isCollectingOver,
          onRestart: (message) => progress.print(message),
        }),
      ),
      abortOnFailure(
        collectSweep({
          plan,
          folder,
          queue,
          artifacts,
          knownRecords: knownRuns,
          signal,
          onRun: (record, summary) => progress.reportRun(record, summary, plan),
          onProgress: (summary, fraction) => progress.update(summary, fraction),
        }),
      ).finally(() => {
        isCollectingOver = true
      }),
    ])
    if (computeOutcome.status === 'rejected') throw computeOutcome.reason
    if (collectOutcome.status === 'rejected') throw collectOutcome.reason
    const summary = collectOutcome.value
    progress.print(
      `results in ${folder}; to see them: ${terminalCommand} sweep show ${quoteShellWord(folder)}`,
    )
    if (summary.status === 'stopped')
      progress.print(
        `${summary.runs.length} of ${summary.runCount} runs are done; to go on: ${resumeCommand}${serverUrl ? ' --queue ...' : ''}`,
      )
    return summary
  } finally {
    await queue.close()
  }
}
