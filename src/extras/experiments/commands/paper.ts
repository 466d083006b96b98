/*
 * `lab paper`: tests the claims of papers, and repeats well-known benchmarks. Each claim
 * (paper/claim.ts) defines sweeps at up to three scales (sizes of the experiment), and the
 * comparisons that decide it. A row of a sweep is one combination of settings, which is run with
 * several seeds.
 */

import path from 'node:path'
import { Argument, Command, Option } from 'commander'
import {
  acceptOneOf,
  createNameParser,
  createPositiveIntegerParser,
} from '../../../cli/flags/flag-values.ts'
import { createInterruptSignal } from '../../../cli/system/interrupt.ts'
import { quoteShellWord, terminalCommand } from '../../../cli/system/paths.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import type { RunSpeed } from '../../../engine/index.ts'
import type { Settings } from '../figures/methods.ts'
import { listSweepMethods } from '../figures/methods.ts'
import { countRuns } from '../sweep/tuning.ts'
import { DEFAULT_TABLE_WIDTH, formatFullTable } from '../table/text.ts'
import {
  findFilterProblem,
  matchesFilter,
  parseRowFilter,
  planSelectedRuns,
  type RowFilter,
  readKnownRuns,
  writeKnownSummary,
} from './paper/chosen-runs.ts'
import {
  type Claim,
  getDefaultSeedCount,
  listClaimScales,
  planClaim,
  type Scale,
  scales,
} from './paper/claim.ts'
import { claims } from './paper/index.ts'
import { formatBenchmarkLine, listBenchmarkRows } from './paper/published.ts'
import { describeComparison, describeSpeedup, formatVerdict } from './paper/text.ts'
import { evaluateClaim } from './paper/verdict.ts'
import { describeDryRun, estimateSeconds, formatRoughDuration } from './sweep/estimate.ts'
import { addMachineFlags, type MachineFlags, runSweep } from './sweep/run-sweep.ts'

interface PaperFlags extends MachineFlags {
  scale: Scale
  seeds?: number
  /** the value of `--max-seeds` */
  maxSeeds?: number
  out: string
  /** a folder with summaries of finished runs, which are not computed again */
  known?: string
  only?: RowFilter
  queue?: string
  dryRun?: boolean
}

const claimNames = [...claims.map(({ name }) => name), 'all']

export function paperCommand(): Command {
  const command = new Command('paper')
    .description(
      'Put the claims of papers to the test, and repeat the benchmarks of federated learning, each with a sweep of its own; without a name, list them',
    )
    .addArgument(
      new Argument('[claim]', 'one of them, or all')
        .choices(claimNames)
        .argParser(createNameParser(claimNames)),
    )
    .addOption(
      acceptOneOf(
        new Option(
          '--scale <name>',
          'minutes: a claim takes a few minutes on 2 cores; night: some hours; full: as published, for GPUs or patience. Without it, the smallest that the claim has',
        ),
        scales,
      ).default('minutes'),
    )
    .option(
      '--seeds <number>',
      'runs of each setting; default: those of the claim’s design, or else 4 at minutes and 3 at other scales',
      createPositiveIntegerParser('--seeds'),
    )
    .addOption(
      new Option(
        '--max-seeds <number>',
        'the same as --seeds, which it overrides. No runs are added to decide a comparison',
      ).argParser(createPositiveIntegerParser('--max-seeds')),
    )
    .option(
      '--out <folder>',
      'where results go, a folder for each claim, and what is there already is taken from',
      resolveDefaultPath('results/paper'),
    )
    .option(
      '--known <folder>',
      'folder of small summaries, such as docs/results: runs that are in it are not computed again, and new ones are added',
    )
    .option(
      '--only <settings>',
      'only the rows with these settings, such as algorithm=fedavg,partition=iid; for either of two: algorithm=fedavg,algorithm=fedprox',
      parseRowFilter,
    )
    .option(
      '--queue <url>',
      'PostgreSQL server for the queue, postgres://...: then other machines can help with `lab sweep work`',
    )
    .option('--dry-run', 'list the runs, estimate the time, and stop')
  return addMachineFlags(command).action(
    async (name: string | undefined, parsedFlags: PaperFlags) => {
      const { threads, dryRun, only: rowFilter = [] } = parsedFlags
      if (!name) return printClaims(threads)
      const namedClaims = claims.filter((claim) => claim.name === name)
      const isScaleGiven = command.getOptionValueSource('scale') !== 'default'
      const scale =
        isScaleGiven || namedClaims.length === 0
          ? parsedFlags.scale
          : listClaimScales(namedClaims[0])[0]
      const flags = { ...parsedFlags, scale }
      const selectedClaims =
        name === 'all'
          ? claims.filter((claim) => listClaimScales(claim).includes(scale))
          : namedClaims
      for (const claim of selectedClaims)
        if (!listClaimScales(claim).includes(scale))
          command.error(
            `error: --scale: got "${scale}"; allowed for ${name}: ${listClaimScales(claim).join(', ')}`,
          )
      for (const claim of selectedClaims) {
        const issue = findFilterProblem(rowFilter, planClaim(claim, scale, 1).rows)
        if (issue) command.error(`error: --only: ${issue} (${claim.name})`)
      }
      if (!dryRun) return testClaims(selectedClaims, flags)
      for (const claim of selectedClaims) {
        const seedCount = countSeeds(claim, flags)
        const countRowSeeds = (settings: Settings) =>
          matchesFilter(settings, rowFilter) ? seedCount : 0
        process.stdout.write(
          await describeDryRun(planClaim(claim, scale, seedCount, countRowSeeds), threads),
        )
      }
    },
  )
}

const countSeeds = (claim: Claim, { scale, seeds, maxSeeds }: PaperFlags): number =>
  maxSeeds ?? seeds ?? getDefaultSeedCount(claim, scale)

/** Prints all claims, and how long it takes to test each on this machine. */
async function printClaims(threads: number): Promise<void> {
  const speedCache = new Map<string, RunSpeed>()
  for (const claim of claims) {
    process.stdout.write(`${claim.name} (${claim.paper})\n  ${claim.statement}.\n`)
    for (const scale of listClaimScales(claim)) {
      const plan = planClaim(claim, scale, getDefaultSeedCount(claim, scale))
      const time = formatRoughDuration(await estimateSeconds(plan, threads, speedCache))
      process.stdout.write(
        `  --scale ${scale}: ${countRuns(plan)} runs, about ${time} on ${threads} threads of this machine\n`,
      )
    }
  }
}

async function testClaims(selectedClaims: readonly Claim[], flags: PaperFlags): Promise<void> {
  const signal = createInterruptSignal()
  for (const claim of selectedClaims) {
    process.stdout.write(await testClaim(claim, flags, signal))
    if (signal.aborted) {
      /** 130 is the exit code of a process that Ctrl+C has ended. */
      process.exitCode = 130
      return
    }
  }
}

/** Runs a claim's sweep, and returns the results as text. */
async function testClaim(claim: Claim, flags: PaperFlags, signal: AbortSignal): Promise<string> {
  const { out, scale, known: knownFolder, only: rowFilter = [] } = flags
  const seedCount = countSeeds(claim, flags)
  const knownFlag = knownFolder ? ` --known ${quoteShellWord(knownFolder)}` : ''
  const onlyFlag =
    rowFilter.length > 0
      ? ` --only ${quoteShellWord(rowFilter.map((part) => part.join('=')).join(','))}`
      : ''
  const resumeCommand = `${terminalCommand} paper ${claim.name} --scale ${scale} --seeds ${seedCount} --out ${quoteShellWord(out)}${knownFlag}${onlyFlag}`
  const knownRuns = knownFolder ? await readKnownRuns(knownFolder, claim, scale) : []
  const plan = planSelectedRuns(claim, scale, {
    seedCount,
    only: rowFilter,
    known: knownRuns,
  })
  const summary = await runSweep({
    ...flags,
    plan,
    known: knownRuns,
    folder: path.join(out, plan.name),
    resumeCommand,
    signal,
  })
  // The known runs are read again, because another process may have added some meanwhile.
  if (knownFolder)
    await writeKnownSummary(knownFolder, summary, await readKnownRuns(knownFolder, claim, scale))
  const { comparisonResults, speedups, verdict } = evaluateClaim(claim, summary)
  const details = claim.benchmark
    ? [...listBenchmarkRows(claim, summary).map(formatBenchmarkLine), claim.benchmark.differences]
    : [
        ...speedups.map(describeSpeedup),
        ...comparisonResults.map((comparison) => describeComparison(comparison, claim)),
      ]
  const verdictText = claim.benchmark ? '' : `: ${formatVerdict(verdict, claim)}`
  const heading = `${claim.statement} (${claim.paper})${verdictText}`
  const detailLines = details.map((line) => `  ${line}\n`).join('')
  return `${formatFullTable(listSweepMethods(summary), process.stdout.columns ?? DEFAULT_TABLE_WIDTH)}\n\n${heading}\n${detailLines}\n`
}
