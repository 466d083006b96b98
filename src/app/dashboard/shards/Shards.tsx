/*
 * The card that shows how the training data is partitioned: a table of classes by worker, or the
 * authors of each worker for text, or histograms for a cross-device run. After an evaluation, the
 * table can show per-class accuracies instead. Between runs, the card shows the shards of the next
 * run, with a slider for the Dirichlet α.
 */

import { getTask, hidesClassCounts, isText, usesClientSampling } from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { formatCount, formatPercent } from '../../base/format.ts'
import { formatStep, getShortOptionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { type Column, HeatTable, MAX_COLUMNS_WITH_NUMBERS } from '../../base/widgets/HeatTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { type PlannedPartitionSettings, sampleTexts } from '../../lab/run/planned-shards.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'
import { abbreviateWorkerName, isShowingTextRun } from '../../record/cluster-view.ts'
import { findLatestClassAccuracies } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { getShardTexts, passageTexts, shardTexts as texts } from '../../record/shard-texts.ts'
import { WorkerName } from '../room/WorkerName.tsx'
import { AlphaSlider } from './AlphaSlider.tsx'
import { ClientShards } from './ClientShards.tsx'
import { Samples, useSamples } from './Samples.tsx'
import { type ShardView, useShardView } from './use-shard-view.ts'
import './shards.css'
import { useEffect, useState } from 'react'

/** With more classes than this, there is no room for images. */
const MAX_CLASSES_WITH_IMAGES = 12
/** With more workers than this, the table abbreviates their names. */
const MAX_WORKERS_WITH_FULL_NAMES = 4

/** Only an evaluation changes the accuracies. */
const selectEvaluationCount = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * Optional features (extras) can replace the card through the slot 'shards'. In this file,
 * `shards[rank][class]` is a number of examples.
 */
export function Shards() {
  const shardView = useShardView()
  const formDataset = useLab(({ draft }) => resolveDraftConfig(draft).dataset)
  return (
    <Slot
      name="shards"
      slotProps={{ shardView, dataset: shardView.config?.dataset ?? formDataset }}
    >
      <ShardsCard shardView={shardView} formDataset={formDataset} />
    </Slot>
  )
}

declare module '../../lab/extras.ts' {
  interface SlotProps {
    /** replaces the card of the shards */
    shards: { shardView: ShardView; dataset: unknown }
  }
}

function ShardsCard({
  shardView,
  formDataset,
}: {
  shardView: ShardView
  formDataset: ReturnType<typeof resolveDraftConfig>['dataset']
}) {
  const { metrics } = useLiveMetrics(selectEvaluationCount)
  const [tableMode, setTableMode] = useState<keyof typeof texts.choices>('accuracies')
  const { shards, run, config, problem, setAlpha } = shardView
  const isTextRunShown = useLab(isShowingTextRun)
  const isTextData = config ? isText(config.dataset) : isTextRunShown
  const { title, help, perWorker, wholeOwners, empty, emptyAfterEnd, accuracyUnit } = getShardTexts(
    config ?? { dataset: formDataset },
  )
  // The tag names the next run's data set, because a finished run with another one may be on
  // screen.
  const dataset = config?.dataset ?? formDataset
  const nextRunTag = !run && (
    <span className="tag">
      {texts.nextRun(typeof dataset === 'string' ? getShortOptionLabel(dataset) : undefined)}
    </span>
  )
  // A protected run keeps the counts in their tabs, so the run reports an empty list.
  if (run?.shards?.length === 0 && hidesClassCounts(run.config))
    return <Card title={title} help={help} empty={texts.countsWithheld} />
  if (!shards?.length || !config)
    return (
      <Card
        title={title}
        unit={nextRunTag}
        help={help}
        empty={problem ?? (run && run.phase !== 'preparing' ? emptyAfterEnd : empty)}
      />
    )
  if (usesClientSampling(config))
    return (
      <Card
        className="shards"
        title={texts.clients.title}
        unit={
          <>
            {nextRunTag}{' '}
            {texts.clients.unit(formatCount(config.clients), formatCount(config.clientsPerRound))}
          </>
        }
        help={texts.clients.help}
      >
        <ClientShards shards={shards} />
        {setAlpha && <AlphaSlider alpha={config.alpha} onSlide={setAlpha} />}
      </Card>
    )
  // Per-class accuracy is offered only for classification. For text and regression, the "classes"
  // are authors and bins of the target.
  const classAccuracies =
    run && getTask(config) === 'classification' ? findLatestClassAccuracies(metrics) : null
  const shownAccuracies = tableMode === 'accuracies' ? classAccuracies : null
  const classNames = listClassNames(config, shards[0].length)
  const subtitleParts = shownAccuracies
    ? [accuracyUnit(formatStep(config, shownAccuracies.step))]
    : [perWorker(...findSizeRange(shards)), config.partition === 'owners' && wholeOwners]
  return (
    <Card
      className="shards"
      title={shownAccuracies ? texts.accuracyTitle : title}
      unit={
        <>
          {nextRunTag} {subtitleParts.filter(Boolean).join(' · ')}
        </>
      }
      help={help}
      legend={
        classAccuracies && (
          <Choice
            label={texts.choice}
            options={texts.choices}
            value={tableMode}
            onChange={setTableMode}
          />
        )
      }
    >
      {isTextData ? (
        <TextShards shardView={shardView} shards={shards} authors={classNames} />
      ) : (
        <ShardTable
          shardView={shardView}
          shards={shards}
          classes={classNames}
          classAccuracies={shownAccuracies}
        />
      )}
      {setAlpha && <AlphaSlider alpha={config.alpha} onSlide={setAlpha} />}
    </Card>
  )
}

/** Returns the sizes of the smallest and the largest shard. */
function findSizeRange(shards: number[][]): [min: number, max: number] {
  const sizes = shards.map((shard) => shard.reduce((sum, count) => sum + count, 0))
  return [Math.min(...sizes), Math.max(...sizes)]
}

interface ShardTableProps {
  shardView: ShardView
  shards: number[][]
  classes: string[]
  /** null to show the number of images */
  classAccuracies: ReturnType<typeof findLatestClassAccuracies>
}

function ShardTable({ shardView, shards, classes: classNames, classAccuracies }: ShardTableProps) {
  const showsNumbers = shards.length <= MAX_COLUMNS_WITH_NUMBERS
  const showsImages = showsNumbers && classNames.length <= MAX_CLASSES_WITH_IMAGES
  const sampleUrls = useSamples(shardView, showsImages)
  const maxCount = Math.max(1, ...shards.flat())
  const columns = shards.map((shard, rank): Column => {
    const workerName = shardView.workerNames[rank] ?? pageTexts.worker(rank)
    const accuracies = classAccuracies?.workers.find((worker) => worker.rank === rank)?.accuracies
    return {
      key: rank,
      header: showsNumbers ? (
        <WorkerName
          rank={rank}
          name={workerName}
          isSelf={rank === shardView.ownRank}
          isAbbreviated={shards.length > MAX_WORKERS_WITH_FULL_NAMES}
        />
      ) : (
        <span
          className="number"
          title={workerName}
          data-self={rank === shardView.ownRank || undefined}
        >
          {abbreviateWorkerName(workerName)}
        </span>
      ),
      fractions: classAccuracies
        ? (accuracies ?? classNames.map(() => 0))
        : shard.map((count) => count / maxCount),
      text: (label) => {
        if (!classAccuracies) return formatCount(shard[label])
        return accuracies ? formatPercentNumber(accuracies[label]) : '–'
      },
      title: (label) =>
        [
          texts.cell(classNames[label], shard[label], workerName),
          ...(accuracies ? [texts.accuracyCell(formatPercent(accuracies[label]), workerName)] : []),
        ].join('. '),
      picture: showsImages
        ? (label) => (
            <Samples urls={sampleUrls} rank={rank} label={label} share={shard[label] / maxCount} />
          )
        : undefined,
    }
  })
  const averagedAccuracies = classAccuracies?.averaged
  if (averagedAccuracies)
    columns.push({
      key: 'averaged',
      hasGapBefore: true,
      header: <abbr title={texts.averaged}>{texts.averagedShort}</abbr>,
      fractions: averagedAccuracies,
      text: (label) => formatPercentNumber(averagedAccuracies[label]),
      title: (label) =>
        `${classNames[label]}: ${texts.accuracyCell(formatPercent(averagedAccuracies[label]), texts.averaged)}`,
    })
  return (
    <HeatTable
      label={classAccuracies ? texts.accuracyLabel : texts.label}
      rowsHeading="class"
      rows={classNames}
      showsNumbers={showsNumbers}
      columns={columns}
    />
  )
}

const formatPercentNumber = (fraction: number) => String(Math.round(100 * fraction))

const MAX_LISTED_AUTHORS = 4
/** Texts are fetched only once the settings have stayed the same for this long. */
const DEBOUNCE_MS = 200

interface TextShardsProps {
  shardView: ShardView
  /** `shards[rank][author]` is a number of passages */
  shards: number[][]
  authors: string[]
}

/** Lists each worker with a snippet of its texts and the names of its main authors. */
function TextShards({ shardView, shards, authors }: TextShardsProps) {
  const snippets = useSnippets(shardView.config)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="text-shards scroll small" tabIndex={0} aria-label={passageTexts.label}>
      <ul>
        {shards.map((shard, rank) => {
          const workerName = shardView.workerNames[rank] ?? pageTexts.worker(rank)
          const authorsByShare = [...shard.keys()]
            .filter((author) => shard[author] > 0)
            .sort((a, b) => shard[b] - shard[a])
          const unlistedCount = authorsByShare.length - MAX_LISTED_AUTHORS
          return (
            // biome-ignore lint/suspicious/noArrayIndexKey: the rank is what identifies a worker
            <li key={rank}>
              <h3>
                <WorkerName rank={rank} name={workerName} isSelf={rank === shardView.ownRank} />
              </h3>
              {snippets[rank] && (
                <q className="snippet" dir="auto">
                  {snippets[rank]}
                </q>
              )}
              <p
                title={authorsByShare
                  .map((author) => passageTexts.cell(authors[author], shard[author]))
                  .join('\n')}
              >
                {authorsByShare
                  .slice(0, MAX_LISTED_AUTHORS)
                  .map((author) => authors[author])
                  .join(', ')}
                {unlistedCount > 0 && (
                  <span className="dim"> {passageTexts.more(formatCount(unlistedCount))}</span>
                )}
              </p>
            </li>
          )
        })}
      </ul>
    </section>
  )
}

const NO_SNIPPETS: string[] = []

/**
 * Returns a snippet of each worker's texts, by rank. The shards follow from the settings, so every
 * page can fetch them.
 */
function useSnippets(config: PlannedPartitionSettings | null): string[] {
  const [snippets, setSnippets] = useState(NO_SNIPPETS)
  // The partition is serialized so that the effect compares it by value.
  const partitionJson = JSON.stringify(config)
  useEffect(() => {
    const partition: PlannedPartitionSettings | null = JSON.parse(partitionJson)
    if (!partition) return setSnippets(NO_SNIPPETS)
    let isCurrent = true
    const show = (newSnippets: string[]) => isCurrent && setSnippets(newSnippets)
    // A failure is reported elsewhere in the card, so only the snippets are left out here.
    const timer = setTimeout(
      () => sampleTexts(partition).then(show, () => show(NO_SNIPPETS)),
      DEBOUNCE_MS,
    )
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [partitionJson])
  return snippets
}
