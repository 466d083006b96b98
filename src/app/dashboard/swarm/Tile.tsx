import { memo } from 'react'
import { formatCount, isolated } from '../../base/format.ts'
import { workerColor } from '../../base/theme.ts'
import { shortName } from '../../record/cluster-view.ts'

/**
 * `most` workers fit around the drawing at this size. `head` is the height of the line with the
 * name, and `image` that of an image.
 */
const sizes = [
  { most: 4, width: 196, height: 92, head: 22, images: 3, image: 36, font: 24 },
  { most: 8, width: 112, height: 62, head: 17, images: 2, image: 26, font: 16 },
  { most: 16, width: 60, height: 38, head: 0, images: 1, image: 20, font: 15 },
  { most: 40, width: 24, height: 23, head: 0, images: 0, image: 10, font: 11 },
  { most: Number.POSITIVE_INFINITY, width: 9, height: 9, head: 0, images: 0, image: 5, font: 0 },
]
export type TileSize = (typeof sizes)[number]
export const tileFor = (workers: number): TileSize =>
  sizes.find(({ most }) => workers <= most) as TileSize

interface Props {
  size: TileSize
  rank: number
  name: string
  isSelf?: boolean
  isLost: boolean
  status?: string | null
  /** a word or two, for which there is room beside the name */
  shortStatus?: string | null
  /** its examples of each class, and links to some of their images */
  counts?: number[]
  images?: string[][]
  /** the chosen class, and the share of it that this worker names right */
  label: number
  className?: string
  accuracy?: number
}

const cut = (text: string, letters: number) =>
  isolated([...text].length > letters ? `${[...text].slice(0, letters - 1).join('')}…` : text)

/**
 * A worker, centered on the origin: some of its images, a bar for each class, and a fill that rises
 * with its accuracy on the chosen one.
 */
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
  label,
  className,
  accuracy,
}: Props) {
  const { width, height, head, image, font } = size
  const isLarge = size === sizes[0]
  const edge = Math.min(6, width / 12)
  const top = head || edge
  const known =
    className !== undefined && accuracy !== undefined && accuracy >= 0
      ? Math.min(1, accuracy)
      : null
  const percent = known === null ? '' : `${Math.round(100 * known)}`
  const has = counts[label] ? `has ${formatCount(counts[label])}` : 'has none'
  const whose = isSelf ? `${name} (you)` : name
  const text = [
    whose,
    status,
    className && `${has} of ${className}`,
    percent && `${percent} % accuracy on that class`,
  ]
    .filter(Boolean)
    .join(', ')
  const bars = {
    width: isLarge ? size.images * (image + 1) : width - 2 * edge,
    height: Math.max(0, height - top - image - edge - 1),
  }
  const most = Math.max(1, ...counts)
  const bar = (of: number) => {
    const each = bars.width / counts.length
    return `M${edge + of * each} ${height - edge}v${-Math.max(0.7, (bars.height * counts[of]) / most)}h${0.85 * each}V${height - edge}z`
  }
  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: a group of shapes is not interactive
    <g
      className="swarm-tile"
      data-lost={isLost || undefined}
      role="img"
      aria-label={text}
      transform={`translate(${-width / 2} ${-height / 2})`}
    >
      <title>{text}</title>
      <rect width={width} height={height} rx={edge} fill="var(--card)" />
      <rect width={width} height={height} rx={edge} fill="var(--heat)" opacity={known ?? 0} />
      <rect
        width={width}
        height={height}
        rx={edge}
        fill="none"
        stroke={workerColor(rank)}
        strokeWidth={isSelf ? 4 : 2}
      />
      {head > 0 && (
        <text x={edge} y={head - 5} fontSize={isLarge ? 13 : 11} fontWeight={600}>
          {cut(whose, 13)}
        </text>
      )}
      {isLarge && (
        <g textAnchor="end" fontSize={12} transform={`translate(${width - edge} 0)`}>
          <text y={head - 5}>{shortStatus}</text>
          {className && <text y={height - edge - 16}>{cut(className, 11)}</text>}
          {className && <text y={height - edge - 1}>{has}</text>}
        </g>
      )}
      {images
        .flat()
        .slice(0, size.images)
        .map((url, i) => (
          <image
            // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same image twice
            key={i}
            href={url}
            x={edge + i * (image + 1)}
            y={top}
            width={image}
            height={image}
          />
        ))}
      <path d={[...counts.keys()].map(bar).join('')} fill="var(--dim)" />
      {label in counts && <path d={bar(label)} fill="var(--bad)" />}
      <text
        x={width - edge}
        y={top + image / 2}
        dy="0.36em"
        textAnchor="end"
        fontSize={font}
        fontWeight={percent ? 700 : 400}
      >
        {percent || (head ? '' : shortName(name))}
        {percent && head > 0 && <tspan fontSize={0.6 * font}> %</tspan>}
      </text>
    </g>
  )
})
