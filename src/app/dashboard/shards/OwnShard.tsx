import { getTask, sum, usesClientSampling } from '../../../engine/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { formatCount, formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { isFollowingHostLesson } from '../../lab/lessons/position.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { shardTexts } from '../../record/shard-texts.ts'
import { useSamples } from './Samples.tsx'
import { useShardView } from './use-shard-view.ts'
import './own-shard.css'

const { own: texts } = shardTexts
const MAX_LISTED_CLASSES = 5

const countEvaluations = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * The card that a student's phone shows first in a classroom: the accuracy of its own worker, and
 * the most frequent classes of its shard.
 */
export default function OwnShard() {
  const shardView = useShardView()
  const { run, config, shards, ownRank, workerNames } = shardView
  // A student's tab knows the settings only if a run is on screen, or if it follows the teacher's
  // lesson.
  const areSettingsKnown = useLab(isFollowingHostLesson) || run !== null
  const { metrics } = useLiveMetrics(countEvaluations)
  const samples = useSamples(shardView, areSettingsKnown)
  if (!areSettingsKnown || ownRank === null || !config || !shards?.[ownRank]) return null
  if (getTask(config) !== 'classification' || usesClientSampling(config)) return null
  const classCounts = shards[ownRank]
  const imageUrlsByClass = samples[ownRank]
  const classNames = listClassNames(config, classCounts.length)
  const labels = [...classCounts.keys()].filter((label) => classCounts[label] > 0)
  const mostFrequentLabels = labels
    .sort((a, b) => classCounts[b] - classCounts[a])
    .slice(0, MAX_LISTED_CLASSES)
  const evaluations = run && metrics.workers.get(ownRank)?.evaluations
  const accuracy =
    evaluations && evaluations.last('step') > 0 ? formatPercent(evaluations.last('accuracy')) : null
  return (
    <Card
      className="own-shard"
      title={texts.shard}
      unit={texts.size(workerNames[ownRank], formatCount(sum(classCounts)))}
    >
      <p className="outcome-accuracy">
        <strong className="number">{accuracy ?? '– %'}</strong>
        <span className="dim">{accuracy ? texts.accuracy : texts.untested}</span>
      </p>
      <ul>
        {mostFrequentLabels.map((label) => (
          <li key={label}>
            {imageUrlsByClass?.[label]?.[0] && <img src={imageUrlsByClass[label][0]} alt="" />}
            <strong>{formatCount(classCounts[label])}</strong>
            <bdi>{classNames[label]}</bdi>
          </li>
        ))}
      </ul>
    </Card>
  )
}
