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
import { resolveDraftConfig } from '../../../library/index.ts'
import { formatNumber } from '../../base/format.ts'
import { getWorkerColor } from '../../base/theme.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLab } from '../../lab/store.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import type { ChartLine } from '../../record/charts/drawing/props.ts'
import type { ChartRow } from '../../record/charts/rows.ts'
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
  const { rows, lines } = useMemo(
    () => buildChartData(ruleDistances, baseDistances, baseAlgorithm),
    [ruleDistances, baseDistances, baseAlgorithm],
  )
  return (
    <LineChartCard
      title={updateRuleTexts.trial}
      help={updateRuleTexts.trialHelp}
      xUnit="steps"
      rows={rows}
      lines={lines}
      format={formatNumber}
      formatTick={(value) => value.toExponential(0)}
      logY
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

/** Only every second step is drawn. */
const STEP_STRIDE = 2

function buildChartData(
  ruleDistances: number[],
  baseDistances: number[],
  baseAlgorithm: AlgorithmConfig,
): { rows: ChartRow[]; lines: ChartLine[] } {
  const rows = Array.from({ length: TRIAL_STEPS / STEP_STRIDE }, (_, i): ChartRow => {
    const step = i * STEP_STRIDE
    return {
      x: step + 1,
      step: step + 1,
      ...(ruleDistances[step] !== undefined && { userRule: ruleDistances[step] }),
      ...(baseDistances[step] !== undefined && { baseAlgorithm: baseDistances[step] }),
    }
  })
  const lines: ChartLine[] = [
    {
      key: 'baseAlgorithm',
      name: findAlgorithm(baseAlgorithm)?.title ?? baseAlgorithm.id,
      rank: null,
      color: 'var(--dim)',
      width: 1.5,
      dash: '4 3',
    },
    {
      key: 'userRule',
      name: updateRuleTexts.ownRule,
      rank: null,
      color: getWorkerColor(0),
      width: 2.5,
    },
  ]
  return { rows, lines }
}
