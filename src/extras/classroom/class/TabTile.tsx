import { Progress } from '@mantine/core'
import { atStep, formatBits, formatNumber, formatPercent } from '../../../app/api/base.ts'
import { chartTexts, toPathData } from '../../../app/api/charts.ts'
import { TabLines, Tags } from '../../../app/api/dashboard.ts'
import { swarmTexts, useLab, useRateText } from '../../../app/api/lab.ts'
import type { WorkerMetrics } from '../../../app/api/records.ts'
import { workerColor } from '../../../app/api/widgets.ts'
import { writingTexts } from '../../own-data/page/text/texts.ts'
import { TileMenu, type TileOrder } from './TileMenu.tsx'
import { classTexts } from './texts.ts'
import { type ClassTile, lossCurve, mostOf } from './tiles.ts'

interface Props {
  tile: ClassTile
  /** its metrics in the run on screen */
  worker: WorkerMetrics | undefined
  /** the largest number of images of one class that any worker has */
  mostPictures: number
  classNames: string[]
  /** set if there are many tabs: the tile has one line less, and no name of the adapter */
  dense: boolean
  /** called when the host chooses an action for the tab; null if this tab may not */
  onOrder: ((order: TileOrder) => void) | null
}

export function TabTile({ tile, worker, mostPictures, classNames, dense, onOrder }: Props) {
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
    trains,
    result,
    shard,
  } = tile
  const rateText = useRateText()
  const color = rank === null ? 'var(--axis)' : workerColor(rank)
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
        tags={!dense && <Tags flags={{ self, host, headless }} />}
        rankLabel={
          <>
            <TileRank rank={rank} next={tile.next} dense={dense} />
            {onOrder && <TileMenu name={name} linked={tile.link === 'open'} onOrder={onOrder} />}
          </>
        }
        status={status}
        figures={imagesPerSecond === null || status.tone ? '' : rateText(imagesPerSecond)}
      />
      {!dense && !lost && (
        <div className="tile-line dim">
          <span className="cut" title={deviceText}>
            {deviceText}
          </span>
          {tile.link === 'open' && <span>{classTexts.linked}</span>}
        </div>
      )}
      <div className="tile-line tile-figures">
        <span className="number dim" title={deviceText}>
          {[dense && !lost && device?.kind, trains && stepText(trains, dense)]
            .filter(Boolean)
            .join(' · ')}
        </span>
        <span className="number">{trains && resultText(result, dense)}</span>
      </div>
      {trains && (
        <Progress
          size={3}
          value={(100 * trains.step) / trains.steps}
          color={lost ? 'gray' : undefined}
          aria-label={`${name}: ${stepText(trains, false)}`}
        />
      )}
      {trains && (
        <div className="tile-pictures">
          <Sparkline values={worker ? lossCurve(worker) : []} name={name} color={color} />
          {shard && (
            <ShardBar
              name={name}
              shard={shard}
              most={mostPictures}
              classNames={classNames}
              color={color}
            />
          )}
        </div>
      )}
      {/* On dense tiles, these tags do not fit beside the name. */}
      <Tags
        flags={{ ...(dense && { self, host, headless }), hidden: tile.hidden, busy: tile.busy }}
      />
    </li>
  )
}

const stepText = ({ step, steps, clients }: NonNullable<ClassTile['trains']>, dense: boolean) =>
  dense ? `${step}/${steps}` : classTexts.stepOf(atStep({ clients }, step), steps)

function resultText(result: ClassTile['result'], dense: boolean): string {
  if (result === null) return dense ? '' : classTexts.notEvaluated
  if ('bits' in result)
    return dense
      ? chartTexts.languageModel.bits(formatBits(result.bits))
      : writingTexts.bits(formatBits(result.bits))
  if ('r2' in result) return `R² ${formatPercent(result.r2)}`
  return dense ? formatPercent(result.accuracy) : classTexts.right(formatPercent(result.accuracy))
}

/** The current rank, with an arrow to the one in the next run if it differs. */
function TileRank({ rank, next, dense }: Pick<ClassTile, 'rank' | 'next'> & { dense: boolean }) {
  const now = rank === null ? swarmTexts.watching : swarmTexts.rank(rank)
  const then = next && (next === 'out' ? classTexts.nextOut : classTexts.nextRank(next.rank))
  return (
    <span className="tile-rank" title={then ? `${now}, ${then}` : now}>
      <span aria-hidden="true">
        {dense ? (rank ?? '–') : now}
        {next && `${dense ? '→' : ' → '}${next === 'out' ? classTexts.out : next.rank}`}
      </span>
      <span className="visually-hidden">{then ? `${now}, ${then}` : now}</span>
    </span>
  )
}

const NAMED = 5
const HEIGHT = 20

interface ShardBarProps {
  name: string
  /** number of images by class */
  shard: number[]
  /** the largest number of any class and worker, which gets the full height */
  most: number
  classNames: string[]
  color: string
}

/**
 * A chart with one column per class, in the same place on every tile. Its height is the worker's
 * number of images.
 */
function ShardBar({ name, shard, most, classNames, color }: ShardBarProps) {
  const dataset = useLab(({ run }) => run?.config.dataset)
  const label = classTexts.shard(name, mostOf(shard, classNames, NAMED), dataset)
  const width = 100 / shard.length
  return (
    <svg
      className="shard-bar"
      viewBox={`0 0 100 ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <title>{label}</title>
      {shard.map((pictures, label) => {
        const height = (HEIGHT * pictures) / most
        return (
          <rect
            // biome-ignore lint/suspicious/noArrayIndexKey: the index is the class
            key={label}
            x={label * width}
            y={HEIGHT - height}
            width={0.8 * width}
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
  const high = Math.max(...values)
  const span = Math.max(high - Math.min(...values), 1e-9)
  const points = values.map(
    (value, i) => [(100 * i) / (values.length - 1), 1 + (18 * (high - value)) / span] as const,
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
