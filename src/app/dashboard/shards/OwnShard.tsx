import { hasClients, sum, taskOf } from '../../../engine/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { formatCount, formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { followsLesson } from '../../lab/lessons/position.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { shardTexts } from '../../record/shard-texts.ts'
import { useSamples } from './Samples.tsx'
import { useDeal } from './use-deal.ts'
import './own-shard.css'

const { own: words } = shardTexts
const MAX_CLASSES = 5

const countEvaluations = ({ evaluationCount }: MetricsStore) => evaluationCount

/** What a student's phone shows first: its worker's accuracy, and the main classes of its shard. */
export default function OwnShard() {
  const deal = useDeal()
  const { run, config, shards, own, names } = deal
  // Outside a lesson, only the host knows the settings of the next run.
  const isKnown = useLab(followsLesson) || run !== null
  const { metrics } = useLiveMetrics(countEvaluations)
  const samples = useSamples(deal, isKnown)
  if (!isKnown || own === null || !config || !shards?.[own]) return null
  if (taskOf(config) !== 'classification' || hasClients(config)) return null
  const counts = shards[own]
  const images = samples[own]
  const classNames = classNamesOf(config, counts.length)
  const labels = [...counts.keys()].filter((label) => counts[label] > 0)
  const mainLabels = labels.sort((a, b) => counts[b] - counts[a]).slice(0, MAX_CLASSES)
  const evaluations = run && metrics.workers.get(own)?.evaluations
  const accuracy =
    evaluations && evaluations.last('step') > 0 ? formatPercent(evaluations.last('accuracy')) : null
  return (
    <Card
      className="own-shard"
      title={words.shard}
      unit={words.size(names[own], formatCount(sum(counts)))}
    >
      <p className="outcome-accuracy">
        <strong className="number">{accuracy ?? '– %'}</strong>
        <span className="dim">{accuracy ? words.accuracy : words.untested}</span>
      </p>
      <ul>
        {mainLabels.map((label) => (
          <li key={label}>
            {images?.[label]?.[0] && <img src={images[label][0]} alt="" />}
            <strong>{formatCount(counts[label])}</strong>
            <bdi>{classNames[label]}</bdi>
          </li>
        ))}
      </ul>
    </Card>
  )
}
