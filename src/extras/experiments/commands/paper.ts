import path from 'node:path'
import { Argument, Command, Option } from 'commander'
import { AliasedOption } from '../../../cli/flags/aliased-option.ts'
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
import { tableText } from '../sweep/table.ts'
import { countRuns } from '../sweep/tuning.ts'
import {
  chosenPlan,
  issueOfOnly,
  isWanted,
  keepSummary,
  type Only,
  parseOnly,
  readKnownRuns,
  Seeds,
} from './paper/chosen-runs.ts'
import {
  type Claim,
  getDefaultSeedCounts,
  planOfClaim,
  type Scale,
  scales,
  scalesOf,
} from './paper/claim.ts'
import { claims } from './paper/index.ts'
import { besidePublished, besideText } from './paper/published.ts'
import { comparedText, describeSpeedup, verdictText } from './paper/text.ts'
import { evaluateClaim } from './paper/verdict.ts'
import { dryRunText, durationText, estimateSeconds } from './sweep/estimate.ts'
import { addMachineFlags, type MachineFlags, runSweep } from './sweep/run-sweep.ts'

interface PaperFlags extends MachineFlags {
  scale: Scale
  seeds?: number
  mostSeeds?: number
  out: string
  known?: string
  only?: Only
  queue?: string
  dryRun?: boolean
}

const names = [...claims.map(({ name }) => name), 'all']

/** `lab paper`: tests the claims of papers, and repeats the benchmarks that people cite. */
export function paperCommand(): Command {
  const command = new Command('paper')
    .description(
      'Put the claims of papers to the test, and repeat the benchmarks of federated learning, each with a sweep of its own; without a name, list them',
    )
    .addArgument(
      new Argument('[claim]', 'one of them, or all')
        .choices(names)
        .argParser(createNameParser(names)),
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
      'runs of each setting at first; default: those of the claim’s design, or else 4 at minutes and 3 at other scales',
      createPositiveIntegerParser('--seeds'),
    )
    .addOption(
      new AliasedOption(
        'mostSeeds',
        '--max-seeds <number>',
        'add runs where a comparison is not decided, up to this many; default: --seeds, or those of the claim’s design, or 4 at minutes, 12 at night, 6 at full',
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
      parseOnly,
    )
    .option(
      '--queue <url>',
      'PostgreSQL server for the queue, postgres://...: then other machines can help with `lab sweep work`',
    )
    .option('--dry-run', 'list the runs, estimate the time, and stop')
  return addMachineFlags(command).action(async (name: string | undefined, given: PaperFlags) => {
    const { threads, dryRun, only = [] } = given
    if (!name) return list(threads)
    const named = claims.filter((claim) => claim.name === name)
    const isChosen = command.getOptionValueSource('scale') !== 'default'
    const scale = isChosen || named.length === 0 ? given.scale : scalesOf(named[0])[0]
    const flags = { ...given, scale }
    const chosen =
      name === 'all' ? claims.filter((claim) => scalesOf(claim).includes(scale)) : named
    for (const claim of chosen)
      if (!scalesOf(claim).includes(scale))
        command.error(
          `error: --scale: got "${scale}"; allowed for ${name}: ${scalesOf(claim).join(', ')}`,
        )
    for (const claim of chosen) {
      const issue = issueOfOnly(only, planOfClaim(claim, scale, 1).rows)
      if (issue) command.error(`error: --only: ${issue} (${claim.name})`)
    }
    if (!dryRun) return putToTheTest(chosen, flags)
    for (const claim of chosen) {
      const { first } = countSeeds(claim, flags)
      const countOf = (settings: Settings) => (isWanted(settings, only) ? first : 0)
      process.stdout.write(await dryRunText(planOfClaim(claim, scale, first, countOf), threads))
    }
  })
}

function countSeeds(claim: Claim, { scale, seeds, mostSeeds }: PaperFlags) {
  const defaults = getDefaultSeedCounts(claim, scale)
  const first = seeds ?? Math.min(defaults.first, mostSeeds ?? Number.POSITIVE_INFINITY)
  return { first, most: Math.max(first, mostSeeds ?? seeds ?? defaults.most) }
}

/** Prints all claims, and how long it takes to test each on this machine. */
async function list(threads: number): Promise<void> {
  const speeds = new Map<string, RunSpeed>()
  for (const claim of claims) {
    process.stdout.write(`${claim.name} (${claim.paper})\n  ${claim.says}.\n`)
    for (const scale of scalesOf(claim)) {
      const plan = planOfClaim(claim, scale, getDefaultSeedCounts(claim, scale).first)
      const time = durationText(await estimateSeconds(plan, threads, speeds))
      process.stdout.write(
        `  --scale ${scale}: ${countRuns(plan)} runs, about ${time} on ${threads} threads of this machine\n`,
      )
    }
  }
}

async function putToTheTest(chosen: readonly Claim[], flags: PaperFlags): Promise<void> {
  const signal = createInterruptSignal()
  for (const claim of chosen) {
    process.stdout.write(await judgedText(claim, flags, signal))
    if (signal.aborted) {
      process.exitCode = 130
      return
    }
  }
}

/**
 * Runs what the claim needs, with more seeds where that can still decide something, and returns
 * what came out.
 */
async function judgedText(claim: Claim, flags: PaperFlags, signal: AbortSignal): Promise<string> {
  const { out, scale, known: knownFolder, only = [] } = flags
  const { first, most } = countSeeds(claim, flags)
  const seeds = new Seeds(first, most)
  const place = knownFolder ? ` --known ${quoteShellWord(knownFolder)}` : ''
  const chosen =
    only.length > 0 ? ` --only ${quoteShellWord(only.map((part) => part.join('=')).join(','))}` : ''
  const again = `${terminalCommand} paper ${claim.name} --scale ${scale} --seeds ${first} --max-seeds ${most} --out ${quoteShellWord(out)}${place}${chosen}`
  for (;;) {
    const known = knownFolder ? await readKnownRuns(knownFolder, `${claim.name}-${scale}`) : []
    const plan = chosenPlan(claim, scale, { seeds, only, known })
    const summary = await runSweep({
      ...flags,
      plan,
      known,
      folder: path.join(out, plan.name),
      again,
      signal,
    })
    if (knownFolder) await keepSummary(knownFolder, summary)
    const { compared, speedups, verdict } = evaluateClaim(claim, summary)
    if (!signal.aborted && seeds.add(compared, summary.table)) continue
    const details = claim.benchmark
      ? [...besidePublished(claim, summary).map(besideText), claim.benchmark.differs]
      : [...speedups.map(describeSpeedup), ...compared.map((one) => comparedText(one, claim))]
    return `${tableText(summary.table)}\n\n${claim.says} (${claim.paper})${claim.benchmark ? '' : `: ${verdictText(verdict, claim)}`}\n${details.map((line) => `  ${line}\n`).join('')}\n`
  }
}
