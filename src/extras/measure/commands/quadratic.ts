import { Command, Option } from 'commander'
import { AliasedOption } from '../../../cli/flags/aliased-option.ts'
import { suggestNames } from '../../../cli/flags/flag-values.ts'
import { ConfigError } from '../../../engine/index.ts'
import { getFieldFlag } from '../../../library/index.ts'
import {
  type Curve,
  curvesOf,
  type Milestones,
  milestonesOf,
  runCurve,
} from '../quadratic/curve.ts'
import {
  checkExperiment,
  defaultTexts,
  type Experiment,
  type ExperimentText,
  experimentFields,
  experimentNote,
  quadraticMethodIds,
  quadraticMethods,
} from '../quadratic/experiment.ts'
import {
  optimum,
  quadraticDistance,
  quadraticPresets,
  quadraticProblem,
} from '../quadratic/problem.ts'

/** The results of one algorithm with one k. */
type MethodRow = Pick<Curve, 'method' | 'k' | 'diverged'> & Milestones

/** What `--json` prints; format: docs/reference/files.md. */
interface QuadraticResult {
  schema: 'tabswarm/quadratic/1'
  experiment: Experiment
  workers: number
  dimension: number
  startDistance: number
  curves: MethodRow[]
}

/** `lab quadratic`: repeats the small experiment of the GMC paper, section 3.2. */
export function quadraticCommand(): Command {
  const [plane, large] = [defaultTexts('plane'), defaultTexts('large')]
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
        new AliasedOption('methods', '--algorithms <list>', 'which, with commas'),
        quadraticMethodIds,
      ).default(undefined, plane.methods),
    )
    .option(
      '--k <list>',
      `entries that top-k keeps; separate several by commas (default ${plane.k}; large ${large.k})`,
    )
    .option('--beta <number>', `momentum coefficient (default ${plane.beta})`)
    .option('--learning-rate <number>', `learning rate (default ${plane.learningRate})`)
    .option(
      '--steps <number>',
      `steps of every algorithm (default ${plane.steps}; large ${large.steps})`,
    )
    .option('--seed <number>', `seed for the large problem (default ${plane.seed})`)
    .option('--json', 'print the results as JSON on the last line')
    .action(async ({ json, ...texts }: ExperimentText & { json?: boolean }) => {
      const result = await resultOf(experimentOf(texts))
      process.stdout.write(`${json ? JSON.stringify(result) : tableOf(result)}\n`)
    })
}

/** @throws ConfigError naming flag, value and what is allowed */
function experimentOf(texts: ExperimentText): Experiment {
  const { experiment, issues } = checkExperiment(texts)
  for (const field of experiment ? experimentFields : []) {
    const note = experimentNote(field, texts[field])
    if (note) process.stderr.write(`${getFieldFlag({ path: field })}: ${note}\n`)
  }
  if (experiment) return experiment
  throw new ConfigError(
    issues.map(({ field, message }) => ({ field: getFieldFlag({ path: field }), message })),
  )
}

async function resultOf(experiment: Experiment): Promise<QuadraticResult> {
  const problem = quadraticProblem(experiment.preset, experiment.seed)
  const curves: MethodRow[] = []
  for (const { method, k } of curvesOf(experiment)) {
    const curve = await runCurve(experiment, { method, k })
    curves.push({ method, k, diverged: curve.diverged, ...milestonesOf(curve, experiment.steps) })
  }
  return {
    schema: 'tabswarm/quadratic/1',
    experiment,
    workers: problem.minimizer.length,
    dimension: problem.start.length,
    startDistance: quadraticDistance(problem.start, optimum(problem)),
    curves,
  }
}

function tableOf({
  experiment,
  workers,
  dimension,
  startDistance,
  curves,
}: QuadraticResult): string {
  const shown = (distance: number | null) => distance?.toPrecision(3) ?? 'diverged'
  const head = [
    'method',
    'k',
    ...curves[0].distances.map(({ step }) => `step ${step}`),
    'tail mean',
    'within 20 %',
  ]
  const rows = curves.map(({ method, k, distances, tailDistance, firstWithinFifth }) => [
    quadraticMethods[method].title,
    k === null ? 'all' : String(k),
    ...distances.map(({ distance }) => shown(distance)),
    shown(tailDistance),
    firstWithinFifth === null ? 'never' : `step ${firstWithinFifth}`,
  ])
  const widths = head.map((_, column) =>
    Math.max(...[head, ...rows].map((row) => row[column].length)),
  )
  const line = (row: string[]) =>
    row.map((cell, i) => (i === 0 ? cell.padEnd(widths[i]) : cell.padStart(widths[i]))).join('  ')
  return [
    `distance to the optimum: ${workers} workers, ${dimension} dimensions, beta ${experiment.beta}, learning rate ${experiment.learningRate}; ${startDistance.toPrecision(3)} at the start`,
    '',
    ...[head, ...rows].map(line),
    '',
    'tail mean: over the last 10 % of the steps; within 20 %: first step that ends within a fifth of the distance at the start.',
    "The constants are chosen: those of the GMC paper's section 3.2 are lost.",
  ].join('\n')
}
