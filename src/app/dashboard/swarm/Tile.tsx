/*
 * Draws one worker as an SVG tile: its name, a few of its images, a bar for each class of its
 * shard, and a fill whose opacity is its accuracy on the chosen class. The more workers there are,
 * the smaller and plainer the tiles.
 */

import { memo } from 'react'
import { formatCount, isolateBidi } from '../../base/format.ts'
import { getWorkerColor } from '../../base/theme.ts'
import { abbreviateWorkerName } from '../../record/cluster-view.ts'

export interface TileSize {
  /** the number of tiles of this size that fit into the drawing */
  maxWorkers: number
  width: number
  height: number
  /** the height of the line with the name; 0 if there is no room for it */
  headerHeight: number
  imageCount: number
  imageSize: number
  fontSize: number
}

// biome-ignore format: one size on each line
const TILE_SIZES: TileSize[] = [
  { maxWorkers: 4, width: 196, height: 92, headerHeight: 22, imageCount: 3, imageSize: 36, fontSize: 24 },
  { maxWorkers: 8, width: 112, height: 62, headerHeight: 17, imageCount: 2, imageSize: 26, fontSize: 16 },
  { maxWorkers: 16, width: 60, height: 38, headerHeight: 0, imageCount: 1, imageSize: 20, fontSize: 15 },
  { maxWorkers: 40, width: 24, height: 23, headerHeight: 0, imageCount: 0, imageSize: 10, fontSize: 11 },
  { maxWorkers: Number.POSITIVE_INFINITY, width: 9, height: 9, headerHeight: 0, imageCount: 0, imageSize: 5, fontSize: 0 },
]

export const chooseTileSize = (workerCount: number): TileSize =>
  TILE_SIZES.find(({ maxWorkers }) => workerCount <= maxWorkers) as TileSize

interface Props {
  size: TileSize
  rank: number
  name: string
  isSelf?: boolean
  isLost: boolean
  status?: string | null
  /** a word or two, for which there is room beside the name */
  shortStatus?: string | null
  /** the number of its examples of each class */
  counts?: number[]
  /** the URLs of sample images, by class */
  images?: string[][]
  /** the index of the chosen class */
  chosenClass: number
  /** the name of the chosen class */
  chosenClassName?: string
  /** the worker's accuracy on the chosen class, from 0 to 1 */
  accuracy?: number
}

const MAX_WORKER_NAME_LENGTH = 13
const MAX_CLASS_NAME_LENGTH = 11

const truncate = (text: string, maxLength: number) =>
  isolateBidi(
    [...text].length > maxLength ? `${[...text].slice(0, maxLength - 1).join('')}…` : text,
  )

/** The tile is centered on the origin. */
export const Tile = memo(function Tile({
  size,
  rank,
  name,
  isSelf,
  isLost,
  status,
  shortStatus,
  counts = [],
  images = [],
  chosenClass,
  chosenClassName,
  accuracy,
}: Props) {
  const { width, height, headerHeight, imageSize, fontSize } = size
  const isLarge = size === TILE_SIZES[0]
  const padding = Math.min(6, width / 12)
  const imageTop = headerHeight || padding
  const shownAccuracy =
    chosenClassName !== undefined && accuracy !== undefined && accuracy >= 0
      ? Math.min(1, accuracy)
      : null
  const percentText = shownAccuracy === null ? '' : `${Math.round(100 * shownAccuracy)}`
  const countText = counts[chosenClass] ? `has ${formatCount(counts[chosenClass])}` : 'has none'
  const displayName = isSelf ? `${name} (you)` : name
  const description = [
    displayName,
    status,
    chosenClassName && `${countText} of ${chosenClassName}`,
    percentText && `${percentText} % accuracy on that class`,
  ]
    .filter(Boolean)
    .join(', ')
  const barArea = {
    width: isLarge ? size.imageCount * (imageSize + 1) : width - 2 * padding,
    height: Math.max(0, height - imageTop - imageSize - padding - 1),
  }
  const largestClassCount = Math.max(1, ...counts)
  const buildBarPath = (classIndex: number) => {
    const slotWidth = barArea.width / counts.length
    const barHeight = Math.max(0.7, (barArea.height * counts[classIndex]) / largestClassCount)
    return `M${padding + classIndex * slotWidth} ${height - padding}v${-barHeight}h${0.85 * slotWidth}V${height - padding}z`
  }
  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: a group of shapes is not interactive
    <g
      className="swarm-tile"
      data-lost={isLost || undefined}
      role="img"
      aria-label={description}
      transform={`translate(${-width / 2} ${-height / 2})`}
    >
      <title>{description}</title>
      <rect width={width} height={height} rx={padding} fill="var(--card)" />
      <rect
        width={width}
        height={height}
        rx={padding}
        fill="var(--heat)"
        opacity={shownAccuracy ?? 0}
      />
      <rect
        width={width}
        height={height}
        rx={padding}
        fill="none"
        stroke={getWorkerColor(rank)}
        strokeWidth={isSelf ? 4 : 2}
      />
      {headerHeight > 0 && (
        <text x={padding} y={headerHeight - 5} fontSize={isLarge ? 13 : 11} fontWeight={600}>
          {truncate(displayName, MAX_WORKER_NAME_LENGTH)}
        </text>
      )}
      {isLarge && (
        <g textAnchor="end" fontSize={12} transform={`translate(${width - padding} 0)`}>
          <text y={headerHeight - 5}>{shortStatus}</text>
          {chosenClassName && (
            <text y={height - padding - 16}>
              {truncate(chosenClassName, MAX_CLASS_NAME_LENGTH)}
            </text>
          )}
          {chosenClassName && <text y={height - padding - 1}>{countText}</text>}
        </g>
      )}
      {images
        .flat()
        .slice(0, size.imageCount)
        .map((url, i) => (
          <image
            // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same image twice
            key={i}
            href={url}
            x={padding + i * (imageSize + 1)}
            y={imageTop}
            width={imageSize}
            height={imageSize}
          />
        ))}
      <path d={[...counts.keys()].map(buildBarPath).join('')} fill="var(--dim)" />
      {chosenClass in counts && <path d={buildBarPath(chosenClass)} fill="var(--bad)" />}
      <text
        x={width - padding}
        y={imageTop + imageSize / 2}
        dy="0.36em"
        textAnchor="end"
        fontSize={fontSize}
        fontWeight={percentText ? 700 : 400}
      >
        {percentText || (headerHeight ? '' : abbreviateWorkerName(name))}
        {percentText && headerHeight > 0 && <tspan fontSize={0.6 * fontSize}> %</tspan>}
      </text>
    </g>
  )
})
