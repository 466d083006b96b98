/*
 * The verdict on each paper, for the page, the README and the manual: a few words, and then at most
 * two figures. The words follow from the intervals, so that no verdict can outlive its data.
 */

import type { PaperId } from '../../../src/app/base/papers.ts'
import { formatSigned } from '../../../src/app/papers/texts.ts'
import type { Verdict } from '../../../src/extras/experiments/commands/paper/claim.ts'
import type { ComparisonResult } from '../../../src/extras/experiments/commands/paper/verdict.ts'
import { gmcExperiments, speedups, umpExperiments } from './paper-experiments.mts'

function summarizeVerdicts(results: readonly { verdict: Verdict }[]): string {
  const verdicts = new Set(results.map(({ verdict }) => verdict))
  if (verdicts.has('does not hold'))
    return verdicts.has('holds') ? 'Not in every setting' : 'Refuted'
  return verdicts.has('not decided') ? 'Undecided' : 'Confirmed'
}

function describeSpeedups(): string {
  const tested = speedups.filter(({ test, seeds }) => test.varies === 'workers' && seeds > 1)
  const [iid, skewed] = ['iid', 'dirichlet'].map((partition) =>
    tested
      .find(
        ({ test: { workers, row } }) =>
          workers === 8 && row.algorithm === 'pr-sgd-m' && row.partition === partition,
      )
      ?.speedup?.mean.toFixed(1),
  )
  return `${summarizeVerdicts(tested)}. With a tiny CNN, eight workers have a speedup of ${iid} on IID shards, and ${skewed} on skewed ones.`
}

/** Such as `+5.9 points (not significant)`. */
function describeLead({ comparison, difference, verdict }: ComparisonResult): string {
  if (!difference) throw new Error(`there are no runs for: ${comparison.statement}`)
  const points = `${formatSigned(difference.mean)} points`
  if (!difference.interval) return `${points} (one seed)`
  return verdict === 'not decided' ? `${points} (not significant)` : points
}

function describeTracking(): string {
  const { compared } = umpExperiments.fullRun
  const [overDSum, overControl] = compared.filter(({ comparison }) => !comparison.localModelsAt)
  return `${summarizeVerdicts(compared)}. With ResNet20, GT-DSUM’s lead is ${describeLead(overDSum)} over D-SUM, and ${describeLead(overControl)} over a control without tracking.`
}

function describeGlobalMomentum(): string {
  const [short] = gmcExperiments.fullRun.compared
  const [asPublished] = gmcExperiments.asPublished.compared
  return `${summarizeVerdicts([asPublished])} at full length. With ResNet20, GMC’s lead over DGC is ${describeLead(short)} after seven epochs, and ${describeLead(asPublished)} after the paper’s 200.`
}

export const verdicts: Record<PaperId, string> = {
  'pr-sgd': describeSpeedups(),
  ump: describeTracking(),
  gmc: describeGlobalMomentum(),
}
