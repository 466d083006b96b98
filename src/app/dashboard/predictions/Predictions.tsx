/*
 * The view of a worker's predictions on test images, its confusion matrix, and examples of its
 * shard. These data, called "insight", exist only for the workers of this tab. They come from the
 * live run, or from the record of a replayed one.
 */

import {
  getProgressUnit,
  getTask,
  resolveRawDataFormat,
  usesClientSampling,
} from '../../../engine/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Marker } from '../../base/widgets/Marker.tsx'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import { useLab } from '../../lab/store.ts'
import { chartTexts } from '../../record/charts/texts.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  type ExampleImages,
  findPredictionsAt,
  unpackPredictions,
} from '../../record/predictions/recorded-insight.ts'
import { ConfusionCard } from './ConfusionCard.tsx'
import { ShardImages } from './ShardImages.tsx'
import { TestImageStrip } from './TestImageStrip.tsx'
import { predictionTexts as texts } from './texts.ts'
import './predictions.css'
import { Group, NativeSelect } from '@mantine/core'
import { useMemo, useState } from 'react'

export default function Predictions() {
  const run = useLab((state) => state.run)
  // Undefined for a live run, and null for a recording that has no insight.
  const replayInsight = useLab(({ replay }) => replay?.insight)
  const isLive = replayInsight === undefined
  const liveImagesByRank = useInsight(({ runId, insight }) =>
    runId === run?.id ? insight.pictures : NO_IMAGES,
  )
  const imagesByRank = isLive ? liveImagesByRank : (replayInsight?.pictures ?? NO_IMAGES)
  const [chosenRank, setChosenRank] = useState(0)
  const ranks = [...imagesByRank.keys()].sort((a, b) => a - b)
  const rank = ranks.includes(chosenRank) ? chosenRank : ranks[0]
  const images = imagesByRank.get(rank)
  const shownStep = useLab(({ replay, metrics }) =>
    replay ? findLastEvaluatedStep(metrics, rank) : Number.POSITIVE_INFINITY,
  )
  const livePredictions = useInsight(({ runId, insight }) =>
    runId === run?.id ? findPredictionsAt(insight, rank, Number.POSITIVE_INFINITY) : undefined,
  )
  const packedPredictions = isLive
    ? livePredictions
    : replayInsight && findPredictionsAt(replayInsight, rank, shownStep)
  const predictions = useMemo(
    () =>
      packedPredictions && {
        step: packedPredictions.step,
        ...unpackPredictions(packedPredictions),
      },
    [packedPredictions],
  )
  if (run && getTask(run.config) === 'regression')
    return <Card title={texts.title} empty={texts.noClasses} />
  if (!run || !images)
    return (
      <Card
        title={texts.title}
        help={texts.help}
        empty={replayInsight === null ? texts.emptyRecording : explainMissingPredictions(run)}
      />
    )
  const { strip: testImages, own: shardImages } = images
  const getWorkerName = (rank: number) => run.workers[rank]?.name ?? `worker ${rank}`
  const commonProps = {
    name: getWorkerName(rank),
    classes: listClassNames(
      run.config,
      /** The confusion matrix is a flat array of classes × classes counts. */
      predictions ? Math.sqrt(predictions.confusion.length) : MAX_CLASSES,
    ),
    shape: resolveRawDataFormat(run.config).imageShape,
  }
  // Texts and tables have no images, and a kept run has none of the user's own.
  const canShowImages = testImages.labels.length > 0
  // Workers that simulate clients all have the same model.
  const hasSingleModel = run.workers.length === 1 || usesClientSampling(run.config)
  // Without a separate averaged model, only the worker's own predictions are shown.
  const isOnlyModel = hasSingleModel || predictions?.averagedConfusion === null
  return (
    <div className="view">
      <Group className="whose small" gap="4px 8px">
        <Marker rank={rank} size={14} />
        {ranks.length > 1 && !hasSingleModel ? (
          <NativeSelect
            aria-label={texts.workerChoice}
            value={rank}
            onChange={(event) => setChosenRank(Number(event.currentTarget.value))}
            data={ranks.map((rank) => ({ value: String(rank), label: getWorkerName(rank) }))}
          />
        ) : (
          <strong>{getWorkerName(rank)}</strong>
        )}
        <span className="dim">
          {predictions ? texts.after(formatStep(run.config, predictions.step)) : texts.noneYet}
        </span>
      </Group>
      {canShowImages && (
        <TestImageStrip
          images={testImages}
          predictions={predictions ?? undefined}
          rank={rank}
          isOnlyModel={isOnlyModel}
          {...commonProps}
        />
      )}
      {predictions && (
        <ConfusionCard predictions={predictions} isOnlyModel={isOnlyModel} {...commonProps} />
      )}
      {canShowImages && (
        <ShardImages images={shardImages} shard={run.shards?.[rank]} {...commonProps} />
      )}
    </div>
  )
}

const NO_IMAGES: ReadonlyMap<number, ExampleImages> = new Map()

/**
 * Returns the step of a worker's last evaluation in these metrics, or negative infinity before its
 * first.
 */
const findLastEvaluatedStep = ({ workers }: MetricsStore, rank: number) => {
  const evaluations = workers.get(rank)?.evaluations
  return evaluations && evaluations.length > 0 ? evaluations.last('step') : Number.NEGATIVE_INFINITY
}

/** Labels are bytes, so there are at most 256 classes. */
const MAX_CLASSES = 256

function explainMissingPredictions(run: ShownRun | null): string {
  if (!run) return texts.empty
  if (run.phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(run.config))
  return isActive(run) ? texts.emptyWatching : chartTexts.emptyAfterEnd
}
