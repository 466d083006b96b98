/*
 * The tile of one tab in the view “Class”: its name, rank, device, progress, loss curve and class
 * distribution.
 */

import { Progress } from '@mantine/core'
import { formatBits, formatNumber, formatPercent, formatStep } from '../../../app/api/base.ts'
import { chartTexts, toPathData } from '../../../app/api/charts.ts'
import { TabLines, Tags } from '../../../app/api/dashboard.ts'
import { swarmTexts, useLab, useThroughputFormatter } from '../../../app/api/lab.ts'
import type { WorkerMetrics } from '../../../app/api/records.ts'
import { getWorkerColor } from '../../../app/api/widgets.ts'
import { writingTexts } from '../../own-data/page/text/texts.ts'
import { type TileAction, TileMenu } from './TileMenu.tsx'
import { classTexts } from './texts.ts'
import { type ClassTile, downsampleLoss, formatLargestClasses } from './tiles.ts'

interface Props {
  tile: ClassTile
  /** its metrics in the run on screen */
  worker: WorkerMetrics | undefined
  /** the largest number of images of one class that any worker has */
  maxClassCount: number
  classNames: string[]
  /** set if there are many tabs: the tile then omits the line with the device's name */
  isDense: boolean
  /**
   * called when the host chooses an action for the tile's tab; null if the viewer may not manage it
   */
  onAction: ((action: TileAction) => void) | null
}

export function TabTile({ tile, worker, maxClassCount, classNames, isDense, onAction }: Props) {
  const {
    name,
    rank,
    self,
    host,
    headless,
    lost,
    status,
    device,
    imagesPerSecond,
    progress,
    result,
    shard,
  } = tile
  const formatThroughput = useThroughputFormatter()
  const color = rank === null ? 'var(--axis)' : getWorkerColor(rank)
  const deviceText = device ? `${device.kind} · ${device.name}` : classTexts.noDevice
  return (
    <li
      className="tile"
      data-self={self || undefined}
      data-lost={lost || undefined}
      style={{ borderLeftColor: color }}
    >
      <TabLines
        rank={rank}
        name={name}
        tags={!isDense && <Tags flags={{ self, host, headless }} />}
        rankLabel={
          <>
            <TileRank rank={rank} nextRun={tile.nextRun} isDense={isDense} />
            {onAction && (
              <TileMenu name={name} isConnected={tile.link === 'open'} onAction={onAction} />
            )}
          </>
        }
        status={status}
        figures={imagesPerSecond === null || status.tone ? '' : formatThroughput(imagesPerSecond)}
      />
      {!isDense && !lost && (
        <div className="tile-line dim">
          <span className="cut" title={deviceText}>
            {deviceText}
          </span>
          {tile.link === 'open' && <span>{classTexts.linked}</span>}
        </div>
      )}
      <div className="tile-line tile-figures">
        <span className="number dim" title={deviceText}>
          {[isDense && !lost && device?.kind, progress && formatProgress(progress, isDense)]
            .filter(Boolean)
            .join(' · ')}
        </span>
        <span className="number">{progress && formatResult(result, isDense)}</span>
      </div>
      {progress && (
        <Progress
          size={3}
          value={(100 * progress.step) / progress.steps}
          color={lost ? 'gray' : undefined}
          aria-label={`${name}: ${formatProgress(progress, false)}`}
        />
      )}
      {progress && (
        <div className="tile-pictures">
          <Sparkline values={worker ? downsampleLoss(worker) : []} name={name} color={color} />
          {shard && (
            <ShardBar
              name={name}
              shard={shard}
              maxCount={maxClassCount}
              classNames={classNames}
              color={color}
            />
          )}
        </div>
      )}
      {/* On dense tiles, these tags do not fit beside the name. */}
      <Tags
        flags={{ ...(isDense && { self, host, headless }), hidden: tile.hidden, busy: tile.busy }}
      />
    </li>
  )
}

const formatProgress = (
  { step, steps, clients }: NonNullable<ClassTile['progress']>,
  isDense: boolean,
) => (isDense ? `${step}/${steps}` : classTexts.stepOf(formatStep({ clients }, step), steps))

function formatResult(result: ClassTile['result'], isDense: boolean): string {
  if (result === null) return isDense ? '' : classTexts.notEvaluated
  if ('bits' in result)
    return isDense
      ? chartTexts.languageModel.bits(formatBits(result.bits))
      : writingTexts.bits(formatBits(result.bits))
  if ('r2' in result) return `R² ${formatPercent(result.r2)}`
  return isDense
    ? formatPercent(result.accuracy)
    : classTexts.accuracy(formatPercent(result.accuracy))
}

/** The current rank, with an arrow to the one in the next run if it differs. */
function TileRank({
  rank,
  nextRun,
  isDense,
}: Pick<ClassTile, 'rank' | 'nextRun'> & { isDense: boolean }) {
  const currentText = rank === null ? swarmTexts.watching : swarmTexts.rank(rank)
  const nextText =
    nextRun && (nextRun === 'out' ? classTexts.nextOut : classTexts.nextRank(nextRun.rank))
  return (
    <span className="tile-rank" title={nextText ? `${currentText}, ${nextText}` : currentText}>
      <span aria-hidden="true">
        {isDense ? (rank ?? '–') : currentText}
        {nextRun && `${isDense ? '→' : ' → '}${nextRun === 'out' ? classTexts.out : nextRun.rank}`}
      </span>
      <span className="visually-hidden">
        {nextText ? `${currentText}, ${nextText}` : currentText}
      </span>
    </span>
  )
}

const MAX_NAMED_CLASSES = 5
const SHARD_BAR_HEIGHT = 20

interface ShardBarProps {
  name: string
  /** number of images by class */
  shard: number[]
  /** the largest number of any class and worker, which gets the full height */
  maxCount: number
  classNames: string[]
  color: string
}

/**
 * A chart with one column per class, in the same place on every tile. Its height is the worker's
 * number of images.
 */
function ShardBar({ name, shard, maxCount, classNames, color }: ShardBarProps) {
  const dataset = useLab(({ run }) => run?.config.dataset)
  const label = classTexts.shard(
    name,
    formatLargestClasses(shard, classNames, MAX_NAMED_CLASSES),
    dataset,
  )
  const columnWidth = 100 / shard.length
  return (
    <svg
      className="shard-bar"
      viewBox={`0 0 100 ${SHARD_BAR_HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <title>{label}</title>
      {shard.map((imageCount, classIndex) => {
        const height = (SHARD_BAR_HEIGHT * imageCount) / maxCount
        return (
          <rect
            // biome-ignore lint/suspicious/noArrayIndexKey: the index is the class
            key={classIndex}
            x={classIndex * columnWidth}
            y={SHARD_BAR_HEIGHT - height}
            width={0.8 * columnWidth}
            height={height}
            style={{ fill: color }}
          />
        )
      })}
    </svg>
  )
}

/** A line without axes. Each tile scales its own, from the lowest value to the highest. */
function Sparkline({ values, name, color }: { values: number[]; name: string; color: string }) {
  if (values.length < 2) return <span className="sparkline" />
  const maxValue = Math.max(...values)
  const valueRange = Math.max(maxValue - Math.min(...values), 1e-9)
  const points = values.map(
    (value, i) =>
      [(100 * i) / (values.length - 1), 1 + (18 * (maxValue - value)) / valueRange] as const,
  )
  const label = classTexts.loss(
    name,
    formatNumber(values[0]),
    formatNumber(values[values.length - 1]),
  )
  return (
    <svg
      className="sparkline"
      viewBox="0 0 100 20"
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <title>{label}</title>
      <path d={toPathData(points)} style={{ stroke: color }} />
    </svg>
  )
}
