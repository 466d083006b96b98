import {
  getProgressUnit,
  hasClients,
  resolveRawDataFormat,
  taskOf,
  userDataOf,
} from '../../../engine/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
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
import { OwnPictures } from './ShardImages.tsx'
import { Strip } from './Strip.tsx'
import { predictionTexts as words } from './texts.ts'
import './predictions.css'
import { Group, NativeSelect } from '@mantine/core'
import { useMemo, useState } from 'react'

/**
 * What a worker of this tab predicts for test images, beside the averaged model, and examples of
 * the images that it trains on.
 */
export function Predictions() {
  const run = useLab((state) => state.run)
  // Undefined if the run on screen is not a recording.
  const kept = useLab(({ replay }) => replay?.insight)
  const live = useInsight(({ run: of, insight }) => (of === run?.id ? insight.pictures : none))
  const shown = kept === undefined ? live : (kept?.pictures ?? none)
  const [chosen, setChosen] = useState(0)
  const ranks = [...shown.keys()].sort((a, b) => a - b)
  const rank = ranks.includes(chosen) ? chosen : ranks[0]
  const pictures = shown.get(rank)
  const shownStep = useLab(({ replay, metrics }) =>
    replay ? evaluatedStep(metrics, rank) : Number.POSITIVE_INFINITY,
  )
  const latest = useInsight(({ run: of, insight }) =>
    of === run?.id ? findPredictionsAt(insight, rank, Number.POSITIVE_INFINITY) : undefined,
  )
  const recorded = kept === undefined ? latest : kept && findPredictionsAt(kept, rank, shownStep)
  const predictions = useMemo(
    () => recorded && { step: recorded.step, ...unpackPredictions(recorded) },
    [recorded],
  )
  if (run && taskOf(run.config) === 'regression')
    return <Card title={words.title} empty={words.noClasses} />
  if (!run || !pictures)
    return (
      <Card
        title={words.title}
        help={words.help}
        empty={kept === null ? words.emptyRecording : emptyText(run)}
      />
    )
  const nameOf = (rank: number) => run.workers[rank]?.name ?? `worker ${rank}`
  const about = {
    name: nameOf(rank),
    classes: classNamesOf(
      run.config,
      predictions ? Math.sqrt(predictions.confusion.length) : MAX_CLASSES,
    ),
    shape: resolveRawDataFormat(run.config).imageShape,
  }
  const hasPictures = userDataOf(run.config)?.isShown ?? true
  // Workers that play clients all have the same model.
  const haveOneModel = run.workers.length === 1 || hasClients(run.config)
  const alone = haveOneModel || predictions?.averagedConfusion === null
  return (
    <div className="view">
      <Group className="whose small" gap="4px 8px">
        <Marker rank={rank} size={14} />
        {ranks.length > 1 && !haveOneModel ? (
          <NativeSelect
            aria-label={words.whose}
            value={rank}
            onChange={(event) => setChosen(Number(event.currentTarget.value))}
            data={ranks.map((rank) => ({ value: String(rank), label: nameOf(rank) }))}
          />
        ) : (
          <strong>{nameOf(rank)}</strong>
        )}
        <span className="dim">
          {predictions ? words.after(atStep(run.config, predictions.step)) : words.noneYet}
        </span>
      </Group>
      {hasPictures && (
        <Strip
          pictures={pictures.strip}
          predictions={predictions ?? undefined}
          rank={rank}
          alone={alone}
          {...about}
        />
      )}
      {predictions && <ConfusionCard predictions={predictions} alone={alone} {...about} />}
      {hasPictures && <OwnPictures pictures={pictures.own} shard={run.shards?.[rank]} {...about} />}
    </div>
  )
}

const none: ReadonlyMap<number, ExampleImages> = new Map()

/**
 * The step of a worker's last evaluation at the current moment of a recording; before the first
 * one, negative infinity.
 */
const evaluatedStep = ({ workers }: MetricsStore, rank: number) => {
  const evaluations = workers.get(rank)?.evaluations
  return evaluations && evaluations.length > 0 ? evaluations.last('step') : Number.NEGATIVE_INFINITY
}

/** Labels are bytes, so there are at most 256 classes. */
const MAX_CLASSES = 256

function emptyText(run: ShownRun | null): string {
  if (!run) return words.empty
  if (run.phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(run.config))
  return isActive(run) ? words.emptyWatching : chartTexts.emptyAfterEnd
}
