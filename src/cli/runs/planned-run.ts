/*
 * The steps that `lab run` and `lab simulate` share: planning a run from the flags, recording it,
 * and printing its result. The two commands differ only in where the workers train. Extras are
 * plug-ins (../extras.ts).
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
  ConfigError,
  type Examples,
  getDataTraits,
  getModelModality,
  type Insight,
  isPretrained,
  pickLoraSettings,
  type RunConfig,
  type TrainedModel,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { type Extras, findInExtras } from '../extras.ts'
import { createInterruptSignal } from '../system/interrupt.ts'
import { readTrainedModelFile } from '../system/read-files.ts'
import { resolveDefaultPath } from '../system/user-paths.ts'
import { formatDemoReport } from './demo-report.ts'
import { listUserDataFlags, lockUnsavedRun, readInterruptedRun } from './interrupted-run.ts'
import { formatRunResult } from './result-table.ts'
import { makeResultsFolder, type RecordedRun, type RunRecorder, recordRun } from './results.ts'
import { RunProgress } from './run-progress.ts'
import { resolveRunSettings } from './run-settings.ts'
import type { InterruptedRun, RunSettings, UnsavedRun } from './types.ts'

export interface RunFlags extends Record<string, unknown> {
  from?: string
  json?: boolean
  out: string
  resume?: string
}

export function addRunFlags(command: Command, extras: Extras): Command {
  command
    .option('--json', 'print the summary as JSON on the last line')
    .option('--out <folder>', 'folder for the results', resolveDefaultPath('results'))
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
  /** The folder for results. */
  out: string
  /** The network to simulate. Without one, sending takes no time. */
  links?: LinkModel
  /** The run that --resume names. */
  resumed?: InterruptedRun
  unsavedRun?: UnsavedRun
  /** The model that --from names, or that --model imports. */
  initialModel?: TrainedModel
  /** The flags that a command to resume this run needs in order to find the user's data. */
  dataFlags?: string[]
}

/**
 * Resolves the flags, and reads the checkpoint or model from which the run begins.
 * @throws ConfigError, LabError, ResultsError
 */
export async function planRun(
  extras: Extras,
  flags: RunFlags,
  command: Command,
  { isSimulated }: { isSimulated: boolean },
): Promise<PlannedRun & RunSettings> {
  if (flags.from !== undefined && flags.resume !== undefined)
    throw new ConfigError([
      {
        field: '--from',
        message: `got ${flags.from}, but --resume goes on with the models of its run`,
      },
    ])
  const unsavedRun = flags.resume === undefined ? undefined : await lockUnsavedRun(flags.resume)
  if (unsavedRun) {
    const { folder } = unsavedRun
    process.stderr.write(`the run in ${folder} has no checkpoint yet, so it begins again\n`)
    const anew = {
      config: path.join(folder, 'config.json'),
      out: path.dirname(folder),
      resume: undefined,
    }
    return {
      ...(await planRun(extras, { ...flags, ...anew }, command, { isSimulated })),
      unsavedRun,
    }
  }
  const resumed =
    flags.resume === undefined ? undefined : await readInterruptedRun(flags.resume, flags)
  const parentModel = flags.from === undefined ? undefined : await readTrainedModelFile(flags.from)
  const importedModel = await findInExtras(extras, (extra) => extra.findModel?.(flags))
  const detectedValues = parentModel
    ? { parent: formatParentSetting(parentModel, path.basename(String(flags.from))) }
    : importedModel?.detectedValues
  const completedFlags = parentModel
    ? addModelFlags(parentModel, flags)
    : { ...flags, ...importedModel?.settings }
  const run = await resolveRunSettings(
    extras,
    completedFlags,
    { isSimulated, detectedValues },
    { resumedRun: resumed, parentModel },
    resumed ? undefined : importedModel?.listNotes,
  )
  const initialModel =
    parentModel ?? (resumed ? undefined : importedModel?.buildInitialModel(run.config))
  const isExtended = run.config.steps !== resumed?.checkpoint.config.steps
  const hasOutFlag = command.getOptionValueSource('out') === 'cli'
  if (resumed?.folder && hasOutFlag && !isExtended)
    throw new ConfigError([
      {
        field: '--out',
        message: `got ${flags.out}, but the run goes on in its own folder, ${resumed.folder}`,
      },
    ])
  const out =
    resumed?.folder && !hasOutFlag ? path.dirname(path.resolve(resumed.folder)) : flags.out
  return {
    ...run,
    out,
    resumed: resumed && { ...resumed, isLonger: isExtended },
    initialModel,
    dataFlags: listUserDataFlags(run.config, flags),
  }
}

/**
 * Adds the flags that follow from a trained model. These include its data set, unless a recipe or a
 * configuration file may name one.
 */
function addModelFlags(
  initialModel: TrainedModel,
  flags: Record<string, unknown>,
): Record<string, unknown> {
  const { dataset } = initialModel.provenance ?? {}
  const inheritsDataset = flags.config === undefined && flags.recipe === undefined
  return {
    model: initialModel.model,
    layers: initialModel.layers,
    whitening: `${initialModel.whitening ?? false}`,
    ...(dataset && inheritsDataset && getDataTraits({ dataset }).isLoadable && { dataset }),
    ...(getModelModality(initialModel).needsBackbone && { startFrom: 'backbone' }),
    ...(isPretrained(initialModel.model) && getLoraFlags(initialModel)),
    ...flags,
  }
}

/**
 * Returns the LoRA flags of a trained model. A linear probe has no adapters, and refuses their
 * flags.
 */
function getLoraFlags(initialModel: TrainedModel): Record<string, string> {
  const { loraRank, inputSize, ...adapterSettings } = pickLoraSettings(initialModel)
  return Object.fromEntries(
    Object.entries({ loraRank, inputSize, ...(loraRank > 0 && adapterSettings) }).map(
      ([name, value]) => [name, `${value}`],
    ),
  )
}

/** The arguments of the function that trains a run's workers, in a simulation or in tabs. */
export interface RunToTrain {
  extras: Extras
  config: RunConfig
  shards?: Examples[]
  savedWorkers?: SavedWorkers
  progress: RunProgress
  recorder: RunRecorder
}

/** Trains, and writes the results. `findings` are the extras' lines about the trained model. */
export async function executeRun<Result extends RecordedRun>(
  extras: Extras,
  run: PlannedRun,
  train: (run: RunToTrain) => Promise<Result>,
) {
  const { config, out, links, resumed, initialModel, userData, notes, choices, dataFlags } = run
  if (!resumed?.folder || resumed.isLonger) await makeResultsFolder(out)
  const progress = new RunProgress(config)
  const savedWorkers =
    resumed?.checkpoint.readWorker ?? (initialModel && createWorkersFromModel(initialModel, config))
  const createModelSideFiles = (name: string, model: TrainedModel) =>
    Object.assign({}, ...extras.commands.map((extra) => extra.createModelSideFiles?.(name, model)))
  let folder = out
  const onWritten = (writtenFolder: string) => {
    folder = writtenFolder
  }
  const destination = {
    root: out,
    unsavedRun: run.unsavedRun,
    files: userData?.files,
    provenance: userData?.provenance,
    notes,
    choices,
    createModelSideFiles,
    onWritten,
  }
  let averagedWeights: Float32Array | null = null
  const summary = await recordRun(
    {
      ...destination,
      resumedRun: resumed,
      dataFlags,
      links,
      progress,
      signal: createInterruptSignal(),
    },
    async (recorder) => {
      const onInsight = (insight: Insight) => {
        if (insight.type === 'models' && insight.rank === 0) averagedWeights = insight.averaged
        if (insight.type === 'clients') progress.showClientProgress(insight)
        recorder.onInsight(insight)
      }
      const result = await train({
        extras,
        config,
        shards: userData?.shards,
        savedWorkers,
        progress,
        recorder: { ...recorder, onInsight },
      })
      for (const extra of extras.commands) {
        const modelNotes = averagedWeights && extra.describeAveragedModel?.(config, averagedWeights)
        for (const line of modelNotes ?? []) progress.print(line)
      }
      return result
    },
  )
  const findingLines =
    averagedWeights && summary.status === 'finished'
      ? await userData?.describeTrainedModel?.(toTrainedModel(config, averagedWeights))
      : []
  return { summary, folder, findings: (findingLines ?? []).map((line) => `${line}\n`).join('') }
}

/**
 * Prints how a run has ended, and sets the exit code.
 * @param formatLastLines returns what the command adds to the table; unused with --json
 */
export async function printRunResult(
  { summary, folder, findings }: { summary: RunSummary; folder: string; findings: string },
  { json, recipe }: RunFlags,
  formatLastLines: () => Promise<string>,
) {
  // Shells report 130 for a command that Ctrl-C has interrupted.
  if (summary.status !== 'finished') process.exitCode = 130
  const isDemo =
    recipe === 'demo' && summary.config.dataset === 'shapes10' && summary.status === 'finished'
  if (isDemo && !json) return void process.stdout.write(`${formatDemoReport(summary, folder)}\n`)
  if (json) process.stderr.write(findings)
  process.stdout.write(
    json
      ? `${JSON.stringify(summary)}\n`
      : `${formatRunResult(summary)}\n${findings}${await formatLastLines()}`,
  )
}
