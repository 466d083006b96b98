import { useEffect, useMemo, useState } from 'react'
import {
  type AlgorithmConfig,
  findAlgorithm,
  parseRunConfig,
  pullOf,
  ruleOf,
  type TopologyName,
  topologyNames,
} from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { formatNumber } from '../../base/format.ts'
import { workerColor } from '../../base/theme.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { useLab } from '../../lab/store.ts'
import { LineChartCard } from '../../record/charts/drawing/LineChartCard.tsx'
import type { ChartLine } from '../../record/charts/drawing/props.ts'
import type { ChartRow } from '../../record/charts/rows.ts'
import { RuleEditor } from './RuleEditor.tsx'
import { updateRuleTexts } from './texts.ts'
import { distancesOf, ruleFrom, TRIAL_STEPS } from './trial.ts'

/** The place to change a rule: the text, and beside it at once what it does on a small problem. */
export function OwnRule({ text }: { text: string }) {
  return (
    <div className="own-rule">
      <Card title={updateRuleTexts.ownRule} help={updateRuleTexts.ownRuleHelp}>
        <RuleEditor label={updateRuleTexts.eachWorker} text={text} />
      </Card>
      <TrialCard text={text} />
    </div>
  )
}

/**
 * Distance to the optimum on a problem that takes milliseconds, against the algorithm from which
 * the rule was made.
 */
function TrialCard({ text }: { text: string }) {
  const changedFrom = useLab((state) => state.changedFrom)
  const chosen = useLab((state) => resolveDraftConfig(state.draft).topology)
  const topology: TopologyName = topologyNames.find((name) => name === chosen) ?? 'ring'
  const other = useMemo(() => changedFrom ?? parseRunConfig({}).algorithm, [changedFrom])
  const [own, before] = [
    useDistances(text, topology),
    useDistances(ruleFrom(other, pullOf({ algorithm: other, topology })) ?? '', topology),
  ]
  const { rows, lines } = useMemo(() => chartOf(own, before, other), [own, before, other])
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
      isStale={'problems' in ruleOf(text)}
    />
  )
}

/** The last distances that could be computed stay, pale, while a rule has mistakes. */
function useDistances(text: string, topology: TopologyName): number[] {
  const [distances, setDistances] = useState<number[]>([])
  useEffect(() => {
    let isWanted = true
    void distancesOf(text, topology).then((found) => {
      if (isWanted && found) setDistances(found)
    })
    return () => {
      isWanted = false
    }
  }, [text, topology])
  return distances
}

const EVERY = 2

function chartOf(
  own: number[],
  before: number[],
  other: AlgorithmConfig,
): { rows: ChartRow[]; lines: ChartLine[] } {
  const rows = Array.from({ length: TRIAL_STEPS / EVERY }, (_, i): ChartRow => {
    const step = i * EVERY
    return {
      x: step + 1,
      step: step + 1,
      ...(own[step] !== undefined && { own: own[step] }),
      ...(before[step] !== undefined && { before: before[step] }),
    }
  })
  const lines: ChartLine[] = [
    {
      key: 'before',
      name: findAlgorithm(other)?.title ?? other.id,
      rank: null,
      color: 'var(--dim)',
      width: 1.5,
      dash: '4 3',
    },
    { key: 'own', name: updateRuleTexts.ownRule, rank: null, color: workerColor(0), width: 2.5 },
  ]
  return { rows, lines }
}
