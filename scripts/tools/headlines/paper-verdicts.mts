/*
 * The verdict on each paper in one sentence, for the page, the README and the manual. The words
 * follow from the intervals, so that no sentence can outlive its data.
 */

import type { PaperId } from '../../../src/app/base/papers.ts'
import { formatDifference } from '../../../src/app/papers/texts.ts'
import { formatSpeedup } from '../../../src/extras/experiments/commands/paper/text.ts'
import type { ComparisonResult } from '../../../src/extras/experiments/commands/paper/verdict.ts'
import { gmcExperiments, speedups, umpExperiments } from './paper-experiments.mts'

const joinParts = (parts: string[]) => new Intl.ListFormat('en').format(parts)

function describeSpeedups(): string {
  const tested = speedups.filter(({ test, seeds }) => test.varies === 'workers' && seeds > 1)
  const places: Record<string, string> = {
    'pr-sgd-m iid': 'on IID shards',
    'pr-sgd-m dirichlet': 'on skewed shards',
    'gossip-msgd iid': 'by gossip on a ring',
  }
  const ofEight = tested
    .filter(({ test }) => test.workers === 8)
    .map(
      (one) =>
        `${formatSpeedup(one)} ${places[`${one.test.row.algorithm} ${one.test.row.partition}`]}`,
    )
  const count = (verdict: string) => tested.filter((one) => one.verdict === verdict).length
  const share = `significantly above N / 2 in ${count('holds')} of ${tested.length} settings, and below in ${count('does not hold') || 'none'}`
  return `With a tiny CNN, eight workers have a speedup of ${joinParts(ofEight)}; with 2 to 16 workers, it is ${share}.`
}

/** `leads DGC by +4.2 [+1.0, +7.4] points`, or why that cannot be said. */
function describeLead({ difference, verdict }: ComparisonResult, rival: string): string {
  if (!difference) throw new Error(`there are no runs against ${rival}`)
  const size = `${Math.abs(difference.mean).toFixed(1)} points`
  if (!difference.interval)
    return `${difference.mean < 0 ? 'trails' : 'leads'} ${rival} by ${size} with one seed`
  const figures = `(${formatDifference(difference)} points)`
  if (verdict === 'not decided') return `does not differ significantly from ${rival} ${figures}`
  return `${verdict === 'holds' ? 'beats' : 'loses to'} ${rival} ${figures}`
}

function describeTracking(): string {
  const { compared } = umpExperiments.fullRun
  const describeLeads = ([overDSum, overControl]: ComparisonResult[], control: string) =>
    `${describeLead(overDSum, 'D-SUM')} and ${describeLead(overControl, control)}`
  const averaged = describeLeads(
    compared.filter(({ comparison }) => !comparison.localModelsAt),
    'a tuned control without tracking',
  )
  const local = describeLeads(
    compared.filter(({ comparison }) => comparison.localModelsAt),
    'that control',
  )
  return `With ResNet20 on skewed shards, judged by the averaged model, GT-DSUM ${averaged}; judged by the local models, it ${local}.`
}

function describeGlobalMomentum(): string {
  const { tables, fullRun, asPublished } = gmcExperiments
  const leads = [
    `${describeLead(tables.compared[0], 'a tuned DGC')} with a tiny CNN`,
    `${describeLead(fullRun.compared[0], 'it')} after seven epochs of ResNet20`,
    `${describeLead(asPublished.compared[0], 'it')} after the paper’s 200 epochs`,
  ]
  return `On skewed shards, GMC ${joinParts(leads)}.`
}

export const verdicts: Record<PaperId, string> = {
  'pr-sgd': describeSpeedups(),
  ump: describeTracking(),
  gmc: describeGlobalMomentum(),
}
