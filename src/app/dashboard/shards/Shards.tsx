import { hasClients, isText, taskOf } from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { formatCount, formatPercent } from '../../base/format.ts'
import { atStep, shortLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { type Column, HeatTable, MAX_NUMBERED } from '../../base/widgets/HeatTable.tsx'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { type PlannedPartition, sampleTexts } from '../../lab/run/planned-shards.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'
import { shortName, showsText } from '../../record/cluster-view.ts'
import { findLatestClassAccuracies } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { passageTexts, shardTextsOf, shardTexts as words } from '../../record/shard-texts.ts'
import { WorkerName } from '../room/WorkerName.tsx'
import { AlphaSlider } from './AlphaSlider.tsx'
import { ClientShards } from './ClientShards.tsx'
import { Samples, useSamples } from './Samples.tsx'
import { type Deal, useDeal } from './use-deal.ts'
import './shards.css'
import { useEffect, useState } from 'react'

/** With more classes than this, there is no room for images. */
const MAX_PICTURED = 12

/** Only an evaluation changes the accuracies. */
const evaluationsOf = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * Who has which images or whose texts, and once the workers have been evaluated, their per-class
 * accuracy. Between runs, it shows the shards of the next one, and a slider for α partitions the
 * images again at once.
 */
export function Shards() {
  const deal = useDeal()
  const drafted = useLab(({ draft }) => resolveDraftConfig(draft).dataset)
  return (
    <Slot name="shards" given={{ deal, dataset: deal.config?.dataset ?? drafted }}>
      <ShardsCard deal={deal} drafted={drafted} />
    </Slot>
  )
}

declare module '../../lab/extras.ts' {
  interface SlotProps {
    /** in place of this card */
    shards: { deal: Deal; dataset: unknown }
  }
}

function ShardsCard({
  deal,
  drafted,
}: {
  deal: Deal
  drafted: ReturnType<typeof resolveDraftConfig>['dataset']
}) {
  const { metrics } = useLiveMetrics(evaluationsOf)
  const [choice, setChoice] = useState<keyof typeof words.choices>('accuracies')
  const { shards, run, config, problem, deals } = deal
  const plannedText = useLab(showsText)
  const hasText = config ? isText(config.dataset) : plannedText
  const { title, help, perWorker, wholeOwners, empty, emptyOver, accuracyUnit } = shardTextsOf(
    config ?? { dataset: drafted },
  )
  // What has been trained may be on the same screen, and have other pictures.
  const data = config?.dataset ?? drafted
  const next = !run && (
    <span className="tag">
      {words.nextRun(typeof data === 'string' ? shortLabel(data) : undefined)}
    </span>
  )
  if (!shards?.length || !config)
    return (
      <Card
        title={title}
        unit={next}
        help={help}
        empty={problem ?? (run && run.phase !== 'preparing' ? emptyOver : empty)}
      />
    )
  if (hasClients(config))
    return (
      <Card
        className="shards"
        title={words.clients.title}
        unit={
          <>
            {next}{' '}
            {words.clients.unit(formatCount(config.clients), formatCount(config.clientsPerRound))}
          </>
        }
        help={words.clients.help}
      >
        <ClientShards shards={shards} />
        {deals && <AlphaSlider alpha={config.alpha} onSlide={deals} />}
      </Card>
    )
  // What each worker can predict of an author or of the step of a number says little, so there is
  // no choice for these.
  const latest =
    run && taskOf(config) === 'classification' ? findLatestClassAccuracies(metrics) : null
  const evaluation = choice === 'accuracies' ? latest : null
  const classes = classNamesOf(config, shards[0].length)
  const facts = evaluation
    ? [accuracyUnit(atStep(config, evaluation.step))]
    : [perWorker(...sizesOf(shards)), config.partition === 'owners' && wholeOwners]
  return (
    <Card
      className="shards"
      title={evaluation ? words.accuracyTitle : title}
      unit={
        <>
          {next} {facts.filter(Boolean).join(' · ')}
        </>
      }
      help={help}
      legend={
        latest && (
          <Choice
            label={words.choice}
            options={words.choices}
            value={choice}
            onChange={setChoice}
          />
        )
      }
    >
      {hasText ? (
        <TextShards deal={deal} shards={shards} authors={classes} />
      ) : (
        <ShardTable deal={deal} shards={shards} classes={classes} latest={evaluation} />
      )}
      {deals && <AlphaSlider alpha={config.alpha} onSlide={deals} />}
    </Card>
  )
}

/** The number of images in the smallest and in the largest shard. */
function sizesOf(shards: number[][]): [least: number, most: number] {
  const sizes = shards.map((shard) => shard.reduce((sum, count) => sum + count, 0))
  return [Math.min(...sizes), Math.max(...sizes)]
}

interface ShardTableProps {
  deal: Deal
  shards: number[][]
  classes: string[]
  /** null to show the number of images */
  latest: ReturnType<typeof findLatestClassAccuracies>
}

function ShardTable({ deal, shards, classes, latest }: ShardTableProps) {
  const numbered = shards.length <= MAX_NUMBERED
  const pictured = numbered && classes.length <= MAX_PICTURED
  const samples = useSamples(deal, pictured)
  const most = Math.max(1, ...shards.flat())
  const columns = shards.map((shard, rank): Column => {
    const whose = deal.names[rank] ?? pageTexts.worker(rank)
    const accuracies = latest?.workers.find((worker) => worker.rank === rank)?.accuracies
    return {
      key: rank,
      header: numbered ? (
        <WorkerName rank={rank} name={whose} self={rank === deal.own} short={shards.length > 4} />
      ) : (
        <span className="number" title={whose} data-self={rank === deal.own || undefined}>
          {shortName(whose)}
        </span>
      ),
      fractions: latest ? (accuracies ?? classes.map(() => 0)) : shard.map((count) => count / most),
      text: (label) =>
        latest ? (accuracies ? percent(accuracies[label]) : '–') : formatCount(shard[label]),
      title: (label) =>
        [
          words.cell(classes[label], shard[label], whose),
          ...(accuracies ? [words.accuracyCell(formatPercent(accuracies[label]), whose)] : []),
        ].join('. '),
      picture: pictured
        ? (label) => <Samples of={samples} rank={rank} label={label} share={shard[label] / most} />
        : undefined,
    }
  })
  const averaged = latest?.averaged
  if (averaged)
    columns.push({
      key: 'averaged',
      apart: true,
      header: <abbr title={words.averaged}>{words.averagedShort}</abbr>,
      fractions: averaged,
      text: (label) => percent(averaged[label]),
      title: (label) =>
        `${classes[label]}: ${words.accuracyCell(formatPercent(averaged[label]), words.averaged)}`,
    })
  return (
    <HeatTable
      label={latest ? words.accuracyLabel : words.label}
      rowsAre="class"
      rows={classes}
      numbered={numbered}
      columns={columns}
    />
  )
}

const percent = (fraction: number) => String(Math.round(100 * fraction))

/** Most authors that are named of a worker. */
const MAX_NAMED = 4
/**
 * After a change of the settings, texts are fetched only once these have stayed the same for this
 * long.
 */
const SETTLED_MS = 200

interface Props {
  deal: Deal
  /** `shards[rank][author]` is a number of passages */
  shards: number[][]
  authors: string[]
}

/**
 * Who has whose texts: each worker with a few words of one of its authors, and the names of those
 * of whom it has most.
 */
function TextShards({ deal, shards, authors }: Props) {
  const snippets = useSnippets(deal.config)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="text-shards scroll small" tabIndex={0} aria-label={passageTexts.label}>
      <ul>
        {shards.map((shard, rank) => {
          const whose = deal.names[rank] ?? pageTexts.worker(rank)
          const own = [...shard.keys()]
            .filter((author) => shard[author] > 0)
            .sort((a, b) => shard[b] - shard[a])
          const more = own.length - MAX_NAMED
          return (
            // biome-ignore lint/suspicious/noArrayIndexKey: the rank is what identifies a worker
            <li key={rank}>
              <h3>
                <WorkerName rank={rank} name={whose} self={rank === deal.own} />
              </h3>
              {snippets[rank] && (
                <q className="snippet" dir="auto">
                  {snippets[rank]}
                </q>
              )}
              <p
                title={own
                  .map((author) => passageTexts.cell(authors[author], shard[author]))
                  .join('\n')}
              >
                {own
                  .slice(0, MAX_NAMED)
                  .map((author) => authors[author])
                  .join(', ')}
                {more > 0 && <span className="dim"> {passageTexts.more(formatCount(more))}</span>}
              </p>
            </li>
          )
        })}
      </ul>
    </section>
  )
}

const none: string[] = []

/**
 * A few words from each worker's texts, by rank. They follow from the settings, so every page can
 * fetch them.
 */
function useSnippets(config: PlannedPartition | null): string[] {
  const [snippets, setSnippets] = useState(none)
  const key = JSON.stringify(config)
  useEffect(() => {
    const partition: PlannedPartition | null = JSON.parse(key)
    if (!partition) return setSnippets(none)
    let isCurrent = true
    const show = (texts: string[]) => isCurrent && setSnippets(texts)
    // The table says what is missing, and does without texts.
    const timer = setTimeout(() => sampleTexts(partition).then(show, () => show(none)), SETTLED_MS)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [key])
  return snippets
}
