/*
 * What `lab run` and `lab simulate` share: from where a run begins, and what it leaves. They differ
 * only in where its workers train.
 */

import path from 'node:path'
import type { Command } from 'commander'
import {
  createWorkersFromModel,
  formatParentSetting,
  type RunSummary,
  type SavedWorkers,
  toTrainedModel,
} from '../../cluster/index.ts'
import {
  CONFIG_VERSION,
  ConfigError,
  type Examples,
  getFrontEndBehavior,
  type Insight,
  isPretrained,
  loraOf,
  modalityOfModel,
  type RunConfig,
  type TrainedModel,
  userDataOf,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { type Extras, firstOf } from '../extras.ts'
import { interruptSignal } from '../system/interrupt.ts'
import { readModel } from '../system/read-files.ts'
import { usualPlace } from '../system/user-paths.ts'
import { demoReport } from './demo-report.ts'
import { flagsOfOwnData, type InterruptedRun, readInterrupted } from './interrupted-run.ts'
import { resultTable } from './result-table.ts'
import { makeResultsFolder, type RecordedRun, type RunRecorder, recordRun } from './results.ts'
import { RunProgress } from './run-progress.ts'
import { type RunSettings, settingsOfRun } from './run-settings.ts'

export interface RunFlags extends Record<string, unknown> {
  from?: string
  json?: boolean
  out: string
  resume?: string
}

export function addRunFlags(command: Command, extras: Extras): Command {
  command
    .option('--json', 'print the summary as JSON on the last line')
    .option('--out <folder>', 'folder for the results', usualPlace('results'))
    .option(
      '--from <file>',
      'begin a new run from the model.safetensors of another; the last layer starts fresh if the classes differ',
    )
    .option(
      '--resume <folder>',
      'continue a run: its folder, or a file saved by the dashboard. More --steps, --epochs or --rounds make it longer, in a new folder',
    )
  for (const extra of extras.commands) extra.addRunFlags?.(command)
  return command
}

export interface PlannedRun extends Partial<RunSettings> {
  config: RunConfig
  /** the folder for results */
  out: string
  /** the network to simulate; without one, sending takes no time */
  links?: LinkModel
  /** the run that --resume names */
  resumed?: InterruptedRun
  /** the model that --from names, or that --model imports */
  trained?: TrainedModel
  /** as in `recordRun` */
  dataFlags?: string[]
}

/** @throws ConfigError, LabError, ResultsError */
export async function plannedRun(
  extras: Extras,
  flags: RunFlags,
  command: Command,
  isSimulated: boolean,
): Promise<PlannedRun & RunSettings> {
  if (flags.from !== undefined && flags.resume !== undefined)
    throw new ConfigError([
      {
        field: '--from',
        message: `got ${flags.from}, but --resume goes on with the models of its run`,
      },
    ])
  const resumed =
    flags.resume === undefined ? undefined : await readInterrupted(flags.resume, flags)
  const earlier = flags.from === undefined ? undefined : await readModel(flags.from)
  const imported = await firstOf(extras, (extra) => extra.findModel?.(flags))
  const found = earlier
    ? { parent: formatParentSetting(earlier, path.basename(String(flags.from))) }
    : imported?.found
  const all = earlier ? flagsForModel(earlier, flags) : { ...flags, ...imported?.settings }
  const run = await settingsOfRun(
    extras,
    all,
    { isSimulated, found },
    { run: resumed, trained: earlier },
    resumed ? undefined : imported?.notesFor,
  )
  const trained = earlier ?? (resumed ? undefined : imported?.startOf(run.config))
  const isLonger = run.config.steps !== resumed?.saved.config.steps
  const namesOut = command.getOptionValueSource('out') === 'cli'
  if (resumed?.folder && namesOut && !isLonger)
    throw new ConfigError([
      {
        field: '--out',
        message: `got ${flags.out}, but the run goes on in its own folder, ${resumed.folder}`,
      },
    ])
  const out = resumed?.folder && !namesOut ? path.dirname(path.resolve(resumed.folder)) : flags.out
  return {
    ...run,
    out,
    resumed: resumed && { ...resumed, isLonger },
    trained,
    dataFlags: flagsOfOwnData(run.config, flags),
  }
}

/**
 * Adds the flags that follow from a trained model. Its data set is among them, unless something
 * else may name one, or stored settings are meant.
 */
function flagsForModel(
  trained: TrainedModel,
  flags: Record<string, unknown>,
): Record<string, unknown> {
  const { dataset } = trained.provenance ?? {}
  const isOpen =
    flags.config === undefined &&
    getFrontEndBehavior(Number(flags.defaults ?? CONFIG_VERSION)).takesDatasetFromModel &&
    flags.recipe === undefined
  return {
    model: trained.model,
    layers: trained.layers,
    whitening: `${trained.whitening ?? false}`,
    ...(dataset && isOpen && !userDataOf({ dataset }) && { dataset }),
    ...(modalityOfModel(trained).needsBackbone && { startFrom: 'photos' }),
    ...(isPretrained(trained.model) && loraFlags(trained)),
    ...flags,
  }
}

/** A linear probe has no adapters, and refuses their flags. */
function loraFlags(trained: TrainedModel): Record<string, string> {
  const { loraRank, inputSize, ...ofAdapters } = loraOf(trained)
  return Object.fromEntries(
    Object.entries({ loraRank, inputSize, ...(loraRank > 0 && ofAdapters) }).map(
      ([name, value]) => [name, `${value}`],
    ),
  )
}

/** What a place in which workers train gets. */
export interface RunToTrain {
  extras: Extras
  config: RunConfig
  shards?: Examples[]
  saved?: SavedWorkers
  progress: RunProgress
  recorder: RunRecorder
}

/** Trains, and writes the results. `findings` are lines about the model. */
export async function carryOut<Ended extends RecordedRun>(
  extras: Extras,
  run: PlannedRun,
  train: (run: RunToTrain) => Promise<Ended>,
) {
  const { config, out, links, resumed, trained, user, notes, dataFlags } = run
  if (!resumed?.folder || resumed.isLonger) await makeResultsFolder(out)
  const progress = new RunProgress(config)
  const saved = resumed?.saved.readWorker ?? (trained && createWorkersFromModel(trained, config))
  const filesBeside = (name: string, model: TrainedModel) =>
    Object.assign({}, ...extras.commands.map((extra) => extra.filesBeside?.(name, model)))
  let folder = out
  const onWritten = (written: string) => {
    folder = written
  }
  const place = {
    root: out,
    files: user?.files,
    provenance: user?.provenance,
    notes,
    filesBeside,
    onWritten,
  }
  let averaged: Float32Array | null = null
  const summary = await recordRun(
    { ...place, from: resumed, dataFlags, links, progress, signal: interruptSignal() },
    async (recorder) => {
      const onInsight = (insight: Insight) => {
        if (insight.type === 'models' && insight.rank === 0) averaged = insight.averaged
        if (insight.type === 'clients') progress.learning(insight)
        recorder.onInsight(insight)
      }
      const ended = await train({
        extras,
        config,
        shards: user?.shards,
        saved,
        progress,
        recorder: { ...recorder, onInsight },
      })
      for (const extra of extras.commands)
        for (const line of (averaged && extra.notesOn?.(config, averaged)) ?? [])
          progress.tell(line)
      return ended
    },
  )
  const lines =
    averaged && summary.status === 'finished'
      ? await user?.findings?.(toTrainedModel(config, averaged))
      : []
  return { summary, folder, findings: (lines ?? []).map((line) => `${line}\n`).join('') }
}

/**
 * Prints how a run has ended, and sets the exit code.
 * @param lastLines what the command adds for people
 */
export async function printResult(
  { summary, folder, findings }: { summary: RunSummary; folder: string; findings: string },
  { json, recipe }: RunFlags,
  lastLines: () => Promise<string>,
) {
  if (summary.status !== 'finished') process.exitCode = 130
  const isDemo =
    recipe === 'demo' && summary.config.dataset === 'shapes10' && summary.status === 'finished'
  if (isDemo && !json) return void process.stdout.write(`${demoReport(summary, folder)}\n`)
  if (json) process.stderr.write(findings)
  process.stdout.write(
    json
      ? `${JSON.stringify(summary)}\n`
      : `${resultTable(summary)}\n${findings}${await lastLines()}`,
  )
}
