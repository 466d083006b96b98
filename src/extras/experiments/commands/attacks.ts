/*
 * `lab attacks`: trains small simulated runs under Byzantine attacks, and prints a table of
 * accuracies. A cell of the table is one run, with an algorithm, an attack, a number of attackers
 * and a defense.
 */

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { Command, Option } from 'commander'
import {
  acceptListOf,
  createNumberParser,
  createPositiveIntegerParser,
} from '../../../cli/flags/flag-values.ts'
import { formatJsonFile, makeResultsFolder } from '../../../cli/runs/results.ts'
import { createInterruptSignal } from '../../../cli/system/interrupt.ts'
import { createProgressLine } from '../../../cli/system/progress.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'
import { createLocalDataAccess } from '../../../cli/threads/local-data-access.ts'
import { simulate } from '../../../cluster/index.ts'
import {
  algorithms,
  attackNames,
  type Backend,
  CONFIG_VERSION,
  chooseBackend,
  findAlgorithm,
  findDifferingPaths,
  LabError,
  openBackend,
  parseChoices,
  type RunConfig,
  readPastConfig,
  resolveConfig,
  resolveStored,
  robustAggregationNames,
  type SettingValues,
  type StoredConfig,
  topologyNames,
  toStoredConfig,
} from '../../../engine/index.ts'
import { ownDataSource } from '../../own-data/loader/index.ts'
import { renameSettings } from '../sweep/migrate.ts'

interface Flags extends Pick<RunConfig, 'topology' | 'attackers' | 'workers' | 'steps' | 'seed'> {
  algorithms: string[]
  attacks: string[]
  /** the robust aggregation rules */
  aggregators: string[]
  out: string
}

/** One run of the table. */
interface AttackedRun extends Pick<RunConfig, 'robustAggregation' | 'attack'> {
  algorithm: string
  /** 0 without an attack */
  attackers: number
  /** test accuracy of the honest workers' models, as a fraction; null where training diverged */
  accuracy: { mean: number; worst: number } | null
}

/** The file that `lab attacks` writes; format: docs/reference/files.md. */
interface AttackTable {
  schema: 'tabswarm/attacks/1'
  /** the settings that all runs share */
  config: StoredConfig
  /** the version with which the table began, whose defaults all its cells have */
  startVersion: number
  cells: AttackedRun[]
}

const SCHEMA = 'tabswarm/attacks/1'
/**
 * The settings of all runs: a run takes seconds, but still learns something. They must not change,
 * because a table on disk is continued only if its settings are the same.
 */
const sharedSettings = {
  model: 'cnn',
  trainImages: 2_000,
  testImages: 100,
  batchSize: 8,
  augment: false,
  alpha: 1,
  evaluateEvery: 0,
  backend: 'simd',
}
const realAttacks = attackNames.filter((name) => name !== 'none')

/** Compared unless `--aggregators` names others. */
const defaultAggregators = ['none', 'clipping', 'trimmed-mean', 'median']

export function attacksCommand(): Command {
  const command = new Command('attacks')
    .description(
      'Compare robust aggregation rules under Byzantine attacks: prints a table of accuracies (simulated workers, Shapes-10)',
    )
    .addOption(
      acceptListOf(
        new Option('--algorithms <list>', 'which, with commas'),
        algorithms.map(({ id }) => id),
      ).default(['d-sum', 'gt-dsum', 'gmc'], 'd-sum,gt-dsum,gmc'),
    )
    .addOption(
      acceptListOf(new Option('--attacks <list>', 'which, with commas'), realAttacks).default(
        realAttacks,
        realAttacks.join(),
      ),
    )
    .addOption(
      acceptListOf(
        new Option('--aggregators <list>', 'robust aggregation rules, with commas'),
        robustAggregationNames,
      ).default([...defaultAggregators], defaultAggregators.join()),
    )
    .addOption(
      new Option('--topology <name>', 'who gossips with whom; Krum needs at least four neighbors')
        .choices(topologyNames)
        .default('ring'),
    )
    .option(
      '--attackers <number>',
      'most attackers to try, starting from none',
      createNumberParser('--attackers', { integer: true, min: 0, max: 99 }),
      2,
    )
    .option('--workers <number>', 'all workers', createPositiveIntegerParser('--workers'), 8)
    .option(
      '--steps <number>',
      'gradient steps of each',
      createPositiveIntegerParser('--steps'),
      80,
    )
    .option(
      '--seed <number>',
      'every random choice follows from it',
      createNumberParser('--seed', { integer: true, min: 0 }),
      42,
    )
    .option(
      '--out <file>',
      'where the table goes, run by run; what an earlier one of the same settings has is taken from there',
      resolveDefaultPath('results/attacks.json'),
    )
  return command.action(async (flags: Flags) => {
    const { topology, workers, steps, seed } = flags
    const choices = { ...sharedSettings, topology, workers, steps, seed }
    const table: AttackTable = (await readEarlierTable(flags.out, choices)) ?? {
      schema: SCHEMA,
      config: toStoredConfig(resolveConfig(choices).config),
      startVersion: CONFIG_VERSION,
      cells: [],
    }
    const plannedCells = listCells(flags)
    // Refuses settings that cannot run before the first run begins.
    for (const cell of plannedCells) resolveCellConfig(table, cell)
    await makeResultsFolder(path.dirname(flags.out))
    const signal = createInterruptSignal()
    const backend = await openBackend(await chooseBackend('simd'))
    const progress = createProgressLine('attacks')
    for (const [i, cell] of plannedCells.entries()) {
      if (table.cells.some((finishedCell) => isSameCell(finishedCell, cell))) continue
      progress.update(
        'training',
        i / plannedCells.length,
        `${i + 1} of ${plannedCells.length}: ${describeCell(cell)}`,
      )
      const accuracy = await measureAccuracy(resolveCellConfig(table, cell), backend, signal)
      if (signal.aborted) break
      table.cells.push({ ...cell, accuracy })
      await writeOutput(flags.out, formatJsonFile(table), { origin: JSON.stringify(choices) })
    }
    progress.finish(
      `the table is in ${flags.out}${signal.aborted ? '; the same command goes on from there' : ''}`,
    )
    // 130 is the exit code of a process that Ctrl+C has ended.
    if (signal.aborted) process.exitCode = 130
    const finishedCells = plannedCells.flatMap(
      (cell) => table.cells.find((finishedCell) => isSameCell(finishedCell, cell)) ?? [],
    )
    process.stdout.write(`${formatTable(finishedCells)}\n`)
  })
}

type PlannedCell = Omit<AttackedRun, 'accuracy'>

function listCells({ algorithms, attacks, aggregators, attackers }: Flags): PlannedCell[] {
  const attackerCounts = Array.from({ length: attackers }, (_, i) => i + 1)
  const attackVariants = attacks.flatMap((attack) =>
    attackerCounts.map((attackers) => ({ attack, attackers })),
  )
  return algorithms.flatMap((algorithm) =>
    [{ attack: 'none', attackers: 0 }, ...attackVariants].flatMap((attackSettings) =>
      aggregators.map(
        (robustAggregation) => ({ algorithm, robustAggregation, ...attackSettings }) as PlannedCell,
      ),
    ),
  )
}

/**
 * @throws ConfigError if the algorithm does not support the defense, or if there are too many
 * attackers
 */
function resolveCellConfig(
  { config, startVersion }: AttackTable,
  { algorithm, robustAggregation, attack, attackers }: PlannedCell,
): RunConfig {
  // `byzantineBound` is left out, so that it is resolved anew for each cell.
  const { byzantineBound, ...shared } = config
  return resolveStored({
    ...shared,
    version: startVersion,
    algorithm,
    robustAggregation,
    attack,
    attackers: Math.max(1, attackers),
  }).config
}

/**
 * Reads the table that an earlier command has written with these choices; null if there is none.
 * It keeps its other settings, so that its cells stay comparable.
 */
async function readEarlierTable(file: string, choices: SettingValues): Promise<AttackTable | null> {
  try {
    const table = migrateAttackTable(JSON.parse(await readFile(file, 'utf8')))
    const changedPaths = findDifferingPaths(choices, parseChoices(table.config))
    return changedPaths.length === 0 ? table : null
  } catch {
    return null
  }
}

/** Up to version 10, cells had old names, and `startVersion` was `defaults`, or missing for 1. */
function migrateAttackTable(stored: AttackTable & { defaults?: number }): AttackTable {
  const { config, startVersion = stored.defaults ?? 1, cells } = stored
  const { earlierTrainer, ...settings } = readPastConfig(config)
  return {
    schema: SCHEMA,
    config: toStoredConfig(settings),
    startVersion,
    cells: cells.map(renameSettings),
  }
}

async function measureAccuracy(
  config: RunConfig,
  backend: Backend,
  signal: AbortSignal,
): Promise<AttackedRun['accuracy']> {
  try {
    const dataAccess = createLocalDataAccess({ sources: [ownDataSource], signal })
    const { summary } = await simulate({
      run: randomUUID(),
      config,
      backend,
      dataAccess,
      signal,
    })
    return summary.accuracy && { mean: summary.accuracy.mean, worst: summary.accuracy.worst }
  } catch (error) {
    if (error instanceof LabError && error.kind === 'diverged') return null
    throw error
  }
}

const isSameCell = (a: PlannedCell, b: PlannedCell) =>
  a.algorithm === b.algorithm &&
  a.robustAggregation === b.robustAggregation &&
  a.attack === b.attack &&
  a.attackers === b.attackers

const describeCell = ({ algorithm, robustAggregation, attack, attackers }: PlannedCell) =>
  `${algorithm}, ${attackers === 0 ? 'no attack' : `${attackers} x ${attack}`}, aggregator ${robustAggregation}`

/**
 * Formats the table as Markdown, with a row for each algorithm and attack, and a column for each
 * defense.
 */
function formatTable(cells: AttackedRun[]): string {
  const aggregators = [...new Set(cells.map(({ robustAggregation }) => robustAggregation))]
  const rows = new Map<string, AttackedRun[]>()
  for (const cell of cells) {
    const { title } = findAlgorithm(cell.algorithm) ?? {}
    const name = `${title} | ${cell.attack} | ${cell.attackers}`
    rows.set(name, [...(rows.get(name) ?? []), cell])
  }
  const formatCell = (cell?: AttackedRun) => {
    if (!cell) return ''
    return cell.accuracy ? `${(100 * cell.accuracy.mean).toFixed(0)} %` : 'diverged'
  }
  return [
    `| method | attack | attackers | ${aggregators.join(' | ')} |`,
    `| --- | --- | --- |${' --- |'.repeat(aggregators.length)}`,
    ...[...rows].map(
      ([name, rowCells]) =>
        `| ${name} | ${aggregators.map((robustAggregation) => formatCell(rowCells.find((cell) => cell.robustAggregation === robustAggregation))).join(' | ')} |`,
    ),
  ].join('\n')
}
