/*
 * `lab attacks`: trains small simulated runs under Byzantine attacks, and prints a table of
 * accuracies. A cell of the table is one run, with an algorithm, an attack, a number of attackers
 * and a defense.
 */

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { Command, Option } from 'commander'
import { AliasedOption, addValueAliases } from '../../../cli/flags/aliased-option.ts'
import { addDefaultsFlag, printChangedDefaults } from '../../../cli/flags/config-flags.ts'
import {
  acceptListOf,
  createNumberParser,
  createPositiveIntegerParser,
} from '../../../cli/flags/flag-values.ts'
import {
  formatJsonFile,
  makeResultsFolder,
  writeFileAtomically,
} from '../../../cli/runs/results.ts'
import { createInterruptSignal } from '../../../cli/system/interrupt.ts'
import { createProgressLine } from '../../../cli/system/progress.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import { createLocalDataAccess } from '../../../cli/threads/local-data-access.ts'
import { simulate } from '../../../cluster/index.ts'
import {
  algorithms,
  attackNames,
  type Backend,
  CONFIG_VERSION,
  chooseBackend,
  findAlgorithm,
  isSameConfig,
  LabError,
  openBackend,
  type RunConfig,
  readPastConfig,
  resolveConfig,
  resolveStored,
  robustAggregationNames,
  type StoredConfig,
  topologyNames,
  toStoredConfig,
  tryResolveConfig,
} from '../../../engine/index.ts'
import { ownDataSource } from '../../own-data/loader/index.ts'

interface Flags extends Pick<RunConfig, 'topology' | 'attackers' | 'workers' | 'steps' | 'seed'> {
  algorithms: string[]
  attacks: string[]
  /** the robust aggregation rules, from `--aggregators` */
  defences: string[]
  /** the version of the algorithms' default settings */
  defaults?: number
  out: string
}

/** One run of the table. */
interface AttackedRun extends Pick<RunConfig, 'defence' | 'attack'> {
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
  /**
   * The version of the algorithms' default settings. It is missing in tables from releases up to
   * 2026-12-21, which have version 1.
   */
  defaults?: number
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
      addValueAliases(
        'attack',
        acceptListOf(new Option('--attacks <list>', 'which, with commas'), realAttacks),
      ).default(realAttacks, realAttacks.join()),
    )
    .addOption(
      acceptListOf(
        new AliasedOption(
          'defences',
          '--aggregators <list>',
          'robust aggregation rules, with commas',
        ),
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
  return addDefaultsFlag(command).action(async (flags: Flags) => {
    const { topology, workers, steps, seed } = flags
    const config = resolveStored({ ...sharedSettings, topology, workers, steps, seed }).config
    const earlierTable = await readEarlierTable(flags.out, config)
    const defaultsVersion =
      flags.defaults ?? (earlierTable ? (earlierTable.defaults ?? 1) : CONFIG_VERSION)
    const plannedCells = listCells(flags)
    // Refuses settings that cannot run before the first run begins.
    for (const cell of plannedCells) resolveCellConfig(config, cell, defaultsVersion)
    if (!flags.defaults && !earlierTable)
      for (const id of flags.algorithms)
        printChangedDefaults(tryResolveConfig({ 'algorithm.id': id }, { frontEnd: 'flags' }))
    await makeResultsFolder(path.dirname(flags.out))
    const cells =
      earlierTable && (earlierTable.defaults ?? 1) === defaultsVersion ? earlierTable.cells : []
    const table: AttackTable = {
      schema: SCHEMA,
      config: toStoredConfig(config),
      defaults: defaultsVersion,
      cells,
    }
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
      const accuracy = await measureAccuracy(
        resolveCellConfig(config, cell, defaultsVersion),
        backend,
        signal,
      )
      if (signal.aborted) break
      table.cells.push({ ...cell, accuracy })
      await writeFileAtomically(flags.out, formatJsonFile(table))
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

function listCells({ algorithms, attacks, defences, attackers }: Flags): PlannedCell[] {
  const attackerCounts = Array.from({ length: attackers }, (_, i) => i + 1)
  const attackVariants = attacks.flatMap((attack) =>
    attackerCounts.map((attackers) => ({ attack, attackers })),
  )
  return algorithms.flatMap((algorithm) =>
    [{ attack: 'none', attackers: 0 }, ...attackVariants].flatMap((attackSettings) =>
      defences.map((defence) => ({ algorithm, defence, ...attackSettings }) as PlannedCell),
    ),
  )
}

/**
 * @throws ConfigError if the algorithm does not support the defense, or if there are too many
 * attackers
 */
function resolveCellConfig(
  config: RunConfig,
  { algorithm, defence, attack, attackers }: PlannedCell,
  defaultsVersion: number,
): RunConfig {
  // `defendAgainst` and `trainerVersion` are left out, so that they are resolved anew for each
  // cell.
  const { defendAgainst, trainerVersion, ...shared } = config
  return resolveConfig(
    { ...shared, algorithm, defence, attack, attackers: Math.max(1, attackers) },
    { version: defaultsVersion },
  ).config
}

/**
 * Reads the table that an earlier command has written with the same settings; null if there is
 * none.
 */
async function readEarlierTable(file: string, config: RunConfig): Promise<AttackTable | null> {
  const text = await readFile(file, 'utf8').catch(() => null)
  if (text === null) return null
  try {
    const table = JSON.parse(text) as AttackTable
    return isSameConfig(readPastConfig(table.config), config) ? table : null
  } catch {
    return null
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
  a.defence === b.defence &&
  a.attack === b.attack &&
  a.attackers === b.attackers

const describeCell = ({ algorithm, defence, attack, attackers }: PlannedCell) =>
  `${algorithm}, ${attackers === 0 ? 'no attack' : `${attackers} x ${attack}`}, aggregator ${defence}`

/**
 * Formats the table as Markdown, with a row for each algorithm and attack, and a column for each
 * defense.
 */
function formatTable(cells: AttackedRun[]): string {
  const defences = [...new Set(cells.map(({ defence }) => defence))]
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
    `| method | attack | attackers | ${defences.join(' | ')} |`,
    `| --- | --- | --- |${' --- |'.repeat(defences.length)}`,
    ...[...rows].map(
      ([name, rowCells]) =>
        `| ${name} | ${defences.map((defence) => formatCell(rowCells.find((cell) => cell.defence === defence))).join(' | ')} |`,
    ),
  ].join('\n')
}
