/*
 * The editor for an update rule that the user types, beside a chart of how the rule converges on a
 * tiny quadratic problem. The chart updates while the user types, and compares the rule with the
 * algorithm from which it was derived.
 */

import { useEffect, useMemo, useState } from 'react'
import {
  type AlgorithmConfig,
  choosePull,
  compileRule,
  findAlgorithm,
  parseRunConfig,
  type TopologyName,
  topologyNames,
} from '../../../engine/index.ts'
import { type LineChart, resolveDraftConfig } from '../../../library/index.ts'
import { getWorkerColor } from '../../base/theme.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLab } from '../../lab/store.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import { RuleEditor } from './RuleEditor.tsx'
import { updateRuleTexts } from './texts.ts'
import { computeRuleDistances, TRIAL_STEPS, toRuleText } from './trial.ts'

export function OwnRule({ text }: { text: string }) {
  return (
    <div className="own-rule">
      <Card title={updateRuleTexts.ownRule} help={updateRuleTexts.ownRuleHelp}>
        <RuleEditor label={updateRuleTexts.eachWorker} text={text} />
      </Card>
      <ConvergenceCard text={text} />
    </div>
  )
}

function ConvergenceCard({ text }: { text: string }) {
  const chosenBaseAlgorithm = useLab((state) => state.baseAlgorithm)
  const formTopology = useLab((state) => resolveDraftConfig(state.draft).topology)
  const topology: TopologyName = topologyNames.find((name) => name === formTopology) ?? 'ring'
  const baseAlgorithm = useMemo(
    () => chosenBaseAlgorithm ?? parseRunConfig({}).algorithm,
    [chosenBaseAlgorithm],
  )
  // The pull is how strongly a worker moves toward its neighbors. It depends on the graph.
  const baseRuleText =
    toRuleText(baseAlgorithm, choosePull({ algorithm: baseAlgorithm, topology })) ?? ''
  const ruleDistances = useDistances(text, topology)
  const baseDistances = useDistances(baseRuleText, topology)
  const chart = useMemo(
    () => describeChart(ruleDistances, baseDistances, baseAlgorithm),
    [ruleDistances, baseDistances, baseAlgorithm],
  )
  return (
    <LineChartCard
      chart={chart}
      help={updateRuleTexts.trialHelp}
      emptyText={updateRuleTexts.trialEmpty}
      isStale={'problems' in compileRule(text)}
    />
  )
}

/**
 * Returns the distance to the optimum after each step. While the rule has errors, the last valid
 * result stays.
 */
function useDistances(text: string, topology: TopologyName): number[] {
  const [distances, setDistances] = useState<number[]>([])
  useEffect(() => {
    let isCurrent = true
    void computeRuleDistances(text, topology).then((newDistances) => {
      if (isCurrent && newDistances) setDistances(newDistances)
    })
    return () => {
      isCurrent = false
    }
  }, [text, topology])
  return distances
}

function describeChart(
  ruleDistances: number[],
  baseDistances: number[],
  baseAlgorithm: AlgorithmConfig,
): LineChart {
  const toPoints = (distances: number[]) => distances.map((y, i) => ({ x: i + 1, y, step: i + 1 }))
  return {
    title: updateRuleTexts.trial,
    x: { label: 'steps', end: TRIAL_STEPS },
    y: { label: '', log: true, formatTick: (value) => value.toExponential(0) },
    lines: [
      {
        name: findAlgorithm(baseAlgorithm)?.title ?? baseAlgorithm.id,
        points: toPoints(baseDistances),
        color: 'var(--dim)',
        width: 1.5,
        dash: '4 3',
      },
      {
        name: updateRuleTexts.ownRule,
        points: toPoints(ruleDistances),
        color: getWorkerColor(0),
        width: 2.5,
      },
    ],
  }
}
