/*
 * `lab quadratic`: repeats the toy experiment of section 3.2 of the GMC paper (global momentum
 * compression). It runs algorithms with top-k sparsification on a quadratic, and prints their
 * distances to the optimum.
 */

import { Command, Option } from 'commander'
import { suggestNames } from '../../../cli/flags/flag-values.ts'
import { ConfigError } from '../../../engine/index.ts'
import { getFieldFlag } from '../../../library/index.ts'
import {
  type Curve,
  computeMilestones,
  listExperimentCurves,
  type Milestones,
  runCurve,
} from '../quadratic/curve.ts'
import {
  checkExperiment,
  type Experiment,
  type ExperimentText,
  experimentFields,
  explainAmbiguousNumber,
  getDefaultExperimentTexts,
  quadraticMethodIds,
  quadraticMethods,
} from '../quadratic/experiment.ts'
import {
  computeEuclideanDistance,
  computeOptimum,
  createQuadraticProblem,
  quadraticPresets,
} from '../quadratic/problem.ts'

/** The results of one algorithm with one k. */
type MethodRow = Pick<Curve, 'method' | 'k' | 'diverged'> & Milestones

/** The result that `--json` prints. docs/reference/files.md describes its format. */
interface QuadraticResult {
  schema: 'tabswarm/quadratic/1'
  experiment: Experiment
  workers: number
  dimension: number
  startDistance: number
  curves: MethodRow[]
}

type Flags = Omit<ExperimentText, 'methods'> & { algorithms?: string; json?: boolean }

export function createQuadraticCommand(): Command {
  const planeDefaults = getDefaultExperimentTexts('plane')
  const largeDefaults = getDefaultExperimentTexts('large')
  return new Command('quadratic')
    .description(
      "Gradient sparsification on small quadratics, as in the GMC paper's section 3.2; its constants were not available, so these are the lab's own",
    )
    .addOption(
      suggestNames(
        new Option(
          '--preset <name>',
          '2 workers and 2 dimensions, or 8 workers and 100 dimensions',
        ),
        quadraticPresets,
      ).default(undefined, 'plane'),
    )
    .addOption(
      suggestNames(
        new Option('--algorithms <list>', 'which, with commas'),
        quadraticMethodIds,
      ).default(undefined, planeDefaults.methods),
    )
    .option(
      '--k <list>',
      `entries that top-k keeps; separate several by commas (default ${planeDefaults.k}; large ${largeDefaults.k})`,
    )
    .option('--beta <number>', `momentum coefficient (default ${planeDefaults.beta})`)
    .option('--learning-rate <number>', `learning rate (default ${planeDefaults.learningRate})`)
    .option(
      '--steps <number>',
      `steps of every algorithm (default ${planeDefaults.steps}; large ${largeDefaults.steps})`,
    )
    .option('--seed <number>', `seed for the large problem (default ${planeDefaults.seed})`)
    .option('--json', 'print the results as JSON on the last line')
    .action(async ({ json, algorithms, ...flagTexts }: Flags) => {
      const result = await runExperiment(
        parseExperimentFlags({
          ...flagTexts,
          ...(algorithms !== undefined && { methods: algorithms }),
        }),
      )
      process.stdout.write(`${json ? JSON.stringify(result) : formatResultTable(result)}\n`)
    })
}

/** @throws ConfigError naming flag, value and what is allowed */
function parseExperimentFlags(flagTexts: ExperimentText): Experiment {
  const { experiment, issues } = checkExperiment(flagTexts)
  if (!experiment)
    throw new ConfigError(
      issues.map(({ field, message }) => ({
        field: field === 'methods' ? '--algorithms' : getFieldFlag({ path: field }),
        message,
      })),
    )
  for (const field of experimentFields) {
    const note = explainAmbiguousNumber(field, flagTexts[field])
    if (note) process.stderr.write(`${getFieldFlag({ path: field })}: ${note}\n`)
  }
  return experiment
}

async function runExperiment(experiment: Experiment): Promise<QuadraticResult> {
  const problem = createQuadraticProblem(experiment.preset, experiment.seed)
  const curves: MethodRow[] = []
  for (const { method, k } of listExperimentCurves(experiment)) {
    const curve = await runCurve(experiment, { method, k })
    curves.push({
      method,
      k,
      diverged: curve.diverged,
      ...computeMilestones(curve, experiment.steps),
    })
  }
  return {
    schema: 'tabswarm/quadratic/1',
    experiment,
    /** `minimizer` has one point for each worker. */
    workers: problem.minimizer.length,
    dimension: problem.start.length,
    startDistance: computeEuclideanDistance(problem.start, computeOptimum(problem)),
    curves,
  }
}

function formatResultTable({
  experiment,
  workers,
  dimension,
  startDistance,
  curves,
}: QuadraticResult): string {
  const formatDistance = (distance: number | null) => distance?.toPrecision(3) ?? 'diverged'
  const header = [
    'method',
    'k',
    ...curves[0].distances.map(({ step }) => `step ${step}`),
    'tail mean',
    'within 20 %',
  ]
  const rows = curves.map(({ method, k, distances, tailDistance, firstWithinFifth }) => [
    quadraticMethods[method].title,
    k === null ? 'all' : String(k),
    ...distances.map(({ distance }) => formatDistance(distance)),
    formatDistance(tailDistance),
    firstWithinFifth === null ? 'never' : `step ${firstWithinFifth}`,
  ])
  const widths = header.map((_, column) =>
    Math.max(...[header, ...rows].map((row) => row[column].length)),
  )
  const formatRow = (row: string[]) =>
    row.map((cell, i) => (i === 0 ? cell.padEnd(widths[i]) : cell.padStart(widths[i]))).join('  ')
  return [
    `distance to the optimum: ${workers} workers, ${dimension} dimensions, beta ${experiment.beta}, learning rate ${experiment.learningRate}; ${startDistance.toPrecision(3)} at the start`,
    '',
    ...[header, ...rows].map(formatRow),
    '',
    'tail mean: over the last 10 % of the steps; within 20 %: first step that ends within a fifth of the distance at the start.',
    "The constants are chosen: those of the GMC paper's section 3.2 are lost.",
  ].join('\n')
}
