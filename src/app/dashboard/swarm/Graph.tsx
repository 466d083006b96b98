/*
 * Draws the workers of a run as tiles on their topology. A link's width and label show the bytes
 * that have crossed it, and dashes move along it while its workers are sending. Lengths are in the
 * units of the SVG's view box.
 */

import { useElementSize } from '@mantine/hooks'
import { type ReactNode, useEffect, useMemo, useRef, useState } from 'react'
import {
  findExchangeGraph,
  findPartnerKind,
  isTimeVarying,
  type RunConfig,
} from '../../../engine/index.ts'
import { totalBytes } from '../../../p2p/index.ts'
import { formatBytes } from '../../base/format.ts'
import type { LinkBytes, ShownRun } from '../../base/state.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import {
  type ExchangeGraph,
  getGossipRoundAfter,
  isCompleteGraph,
  listEdges,
  type Participant,
} from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { countLinkBytes } from '../../record/metrics/traffic.ts'
import { type GraphPoint, placeTiles } from './layout.ts'
import { computeLinkWidth, LINK_LABEL_SIZE, placeLinkLabels } from './link-marks.ts'
import type { TileSize } from './Tile.tsx'

/**
 * The area for which the tiles are designed. The view box changes its aspect ratio, but keeps this
 * area.
 */
const VIEW_BOX_AREA = 560 * 290
/** Two of the largest tiles fit side by side, with a link's label between them. */
const MIN_WIDTH = 466
const DEFAULT_WIDTH = 560
const MAX_WIDTH = 640
/**
 * How far the dashes on a link move in one frame. After `FRAMES_PER_DASH` frames, the pattern
 * repeats.
 */
const DASH_OFFSET_STEP = 7
const FRAMES_PER_DASH = 3

/**
 * With more links than this, the Tab key skips them, because it would take too long to get past
 * them.
 */
const MAX_FOCUSABLE_LINKS = 16
/**
 * With more than `MAX_FOCUSABLE_LINKS` links, they are also drawn thinner, so as not to cover each
 * other.
 */
const MANY_LINKS_SCALE = 0.4

interface Props {
  config: RunConfig
  /** null for the next run */
  run: ShownRun | null
  workers: Participant[]
  tiles: ReactNode[]
  tileSize: TileSize
  label: string
  caption: string
}

export function Graph({ config, run, workers, tiles, tileSize, label, caption }: Props) {
  const ownLinks = useLab((state) => state.links)
  const graph = findExchangeGraph(config)
  const { edges, problem } = listEdges(graph, workers)
  const { ref, ...elementSize } = useElementSize()
  // The width that gives `VIEW_BOX_AREA` the element's aspect ratio; NaN until that has been measured.
  const fittingWidth = Math.sqrt((VIEW_BOX_AREA * elementSize.width) / elementSize.height)
  const width = Math.max(MIN_WIDTH, Math.min(MAX_WIDTH, fittingWidth || DEFAULT_WIDTH))
  const height = VIEW_BOX_AREA / width
  const positions = useMemo(
    () => placeTiles(graph, workers.length, { width, height }, tileSize),
    [graph, workers.length, width, height, tileSize],
  )
  const { metrics, revision } = useLiveMetrics()
  const currentRound = findCurrentRound(graph, workers, run, metrics)
  const { ranks: activeRanks, animationFrame } = useActivity(metrics, revision)
  const [hoveredLinkKey, setHoveredLinkKey] = useState<string | null>(null)
  const hasSteps = run !== null && metrics.maxStep > 0
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const bytesByLink = useMemo(
    () => (hasSteps ? countLinkBytes({ ...run, workerCount: workers.length }, metrics) : null),
    [hasSteps, run, workers.length, metrics, revision],
  )
  const links = edges.map(([i, j]) =>
    describeLink(workers, [i, j], ownLinks, run, metrics, bytesByLink),
  )
  // A fixed topology has no `currentRound`, and uses all its links in every round.
  const isInCurrentRound = ({ key }: DescribedLink) => currentRound?.links.has(key) ?? true
  const hasManyLinks = links.length > MAX_FOCUSABLE_LINKS
  const busiestBytes = links.reduce((maxBytes, { bytes }) => Math.max(maxBytes, bytes), 0)
  const labelPositions =
    bytesByLink && !hasManyLinks ? placeLinkLabels(edges, positions, tileSize) : []
  const isLabeled = !hasManyLinks && !labelPositions.includes(null)
  let bytesNote = ''
  if (!bytesByLink) bytesNote = swarmTexts.linkBytes.unknown
  else if (!isLabeled) bytesNote = swarmTexts.linkBytes.busiest(formatBytes(busiestBytes))
  return (
    <>
      <div ref={ref} className="swarm-graph" data-many={hasManyLinks || undefined}>
        {/* biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on */}
        <svg
          viewBox={`0 0 ${width} ${height}`}
          role="group"
          aria-label={swarmTexts.topologyOf(label, workers.length)}
        >
          {links.map((link) => (
            <Link
              key={link.key}
              link={link}
              from={positions[link.ranks[0]]}
              to={positions[link.ranks[1]]}
              isActive={link.ranks.every((rank) => activeRanks.has(rank)) && isInCurrentRound(link)}
              isFaint={!isInCurrentRound(link)}
              width={
                computeLinkWidth(link.bytes, busiestBytes) * (hasManyLinks ? MANY_LINKS_SCALE : 1)
              }
              canFocus={!hasManyLinks}
              dashOffset={-DASH_OFFSET_STEP * (animationFrame % FRAMES_PER_DASH)}
              onHover={setHoveredLinkKey}
            />
          ))}
          {labelPositions.map(
            (position, i) =>
              position && <LinkLabel key={links[i].key} {...position} bytes={links[i].bytes} />,
          )}
          {positions.map(({ x, y }, rank) => (
            <g key={workers[rank].id} transform={`translate(${x} ${y})`}>
              {tiles[rank]}
            </g>
          ))}
        </svg>
      </div>
      <p className="takeaway">
        {problem ??
          links.find(({ key }) => key === hoveredLinkKey)?.text ??
          `${describeTopology(config, workers, currentRound)} ${caption} ${hasSteps && links.length > 0 ? bytesNote : ''}`}
      </p>
    </>
  )
}

/** The latest gossip round of a time-varying topology. */
interface CurrentRound {
  /** counted from 1 */
  number: number
  /** keys of its links */
  links: ReadonlySet<string>
}

function findCurrentRound(
  graph: ExchangeGraph,
  workers: Participant[],
  run: ShownRun | null,
  metrics: MetricsStore,
): CurrentRound | null {
  if (graph === null || !isTimeVarying(graph) || !run || metrics.maxStep === 0) return null
  const gossipRound = getGossipRoundAfter(run, metrics.maxStep - 1)
  return {
    number: gossipRound.round + 1,
    links: new Set(listEdges(graph, workers, gossipRound).edges.map(([i, j]) => toLinkKey(i, j))),
  }
}

const toLinkKey = (i: number, j: number) => `${i} ${j}`

function describeTopology(
  config: RunConfig,
  workers: Participant[],
  currentRound: CurrentRound | null,
): string {
  const graph = findExchangeGraph(config)
  if (workers.length === 0) return pageTexts.empty.topology
  if (graph === null) return swarmTexts.noExchangeHint
  if (workers.length === 1)
    return workers[0].simulated ? swarmTexts.aloneSimulatedHint : swarmTexts.aloneHint
  if (currentRound) return swarmTexts.roundHint(currentRound.number)
  if (isTimeVarying(graph)) return swarmTexts.changingHint
  return findPartnerKind(config) === 'neighbors' && isCompleteGraph(graph, workers)
    ? swarmTexts.completeHint
    : ''
}

interface LinkProps {
  link: DescribedLink
  from: GraphPoint
  to: GraphPoint
  /** bytes have crossed it recently */
  isActive: boolean
  /** it belongs to another round than the latest one */
  isFaint: boolean
  width: number
  canFocus: boolean
  dashOffset: number
  /**
   * called with the link's key when the pointer or the focus reaches it, and with null when it
   * leaves
   */
  onHover(key: string | null): void
}

function Link({
  link: { key, text, isDirect },
  from,
  to,
  isActive,
  isFaint,
  width,
  canFocus,
  dashOffset,
  onHover,
}: LinkProps) {
  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: focus shows the bytes of a link, as hovering does
    <g
      className="link"
      data-faint={isFaint}
      data-direct={isDirect}
      strokeWidth={width}
      tabIndex={canFocus ? 0 : -1}
      role="img"
      aria-label={text}
      onPointerEnter={() => onHover(key)}
      onPointerLeave={() => onHover(null)}
      onFocus={() => onHover(key)}
      onBlur={() => onHover(null)}
    >
      <LinkLine from={from} to={to} className="link-reach" />
      <LinkLine from={from} to={to} className="link-line" />
      {isActive && (
        <LinkLine from={from} to={to} className="link-messages" dashOffset={dashOffset} />
      )}
    </g>
  )
}

/** The label is hidden from screen readers, which get the bytes from the link itself. */
function LinkLabel({ x, y, bytes }: GraphPoint & { bytes: number }) {
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: a group of a drawing takes no focus
    <g className="link-label" transform={`translate(${x} ${y})`} aria-hidden="true">
      <rect
        x={-LINK_LABEL_SIZE.width / 2}
        y={-LINK_LABEL_SIZE.height / 2}
        {...LINK_LABEL_SIZE}
        rx={LINK_LABEL_SIZE.height / 2}
      />
      <text>{formatBytes(bytes)}</text>
    </g>
  )
}

interface LinkLineProps {
  from: GraphPoint
  to: GraphPoint
  className: string
  dashOffset?: number
}

function LinkLine({ from, to, className, dashOffset }: LinkLineProps) {
  return (
    <line
      className={className}
      x1={from.x}
      y1={from.y}
      x2={to.x}
      y2={to.y}
      strokeDashoffset={dashOffset}
    />
  )
}

/**
 * A link stays active for this long after bytes were sent, because a round can take longer than a
 * refresh of the page.
 */
const ACTIVE_DURATION_MS = 5_000

interface Activity {
  /** ranks that have sent bytes recently */
  ranks: ReadonlySet<number>
  /** increases whenever bytes were sent, and moves the dashes */
  animationFrame: number
}

/** Tracks which workers have sent bytes recently. */
function useActivity(metrics: MetricsStore, revision: number): Activity {
  const nowMs = useLab((state) => state.nowMs)
  const isRunning = useLab((state) => state.run?.phase === 'running')
  const history = useRef({
    metrics,
    bytes: new Map<number, number>(),
    sentAtMs: new Map<number, number>(),
  })
  const [activity, setActivity] = useState<Activity>({ ranks: NO_RANKS, animationFrame: 0 })
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  useEffect(() => {
    if (history.current.metrics !== metrics)
      history.current = { metrics, bytes: new Map(), sentAtMs: new Map() }
    const { bytes, sentAtMs } = history.current
    let hasNewBytes = false
    for (const { rank, sentBytes } of metrics.listWorkers()) {
      if (sentBytes > (bytes.get(rank) ?? 0)) {
        sentAtMs.set(rank, nowMs)
        hasNewBytes = true
      }
      bytes.set(rank, sentBytes)
    }
    const ranks = new Set(
      [...sentAtMs].filter(([, atMs]) => nowMs - atMs <= ACTIVE_DURATION_MS).map(([rank]) => rank),
    )
    setActivity((previousActivity) => {
      if (hasNewBytes) return { ranks, animationFrame: previousActivity.animationFrame + 1 }
      return haveSameRanks(previousActivity.ranks, ranks)
        ? previousActivity
        : { ranks, animationFrame: previousActivity.animationFrame }
    })
  }, [metrics, revision, nowMs])
  return isRunning ? activity : NO_ACTIVITY
}

const haveSameRanks = (a: ReadonlySet<number>, b: ReadonlySet<number>) =>
  a.size === b.size && [...a].every((rank) => b.has(rank))

const NO_RANKS: ReadonlySet<number> = new Set()
const NO_ACTIVITY: Activity = { ranks: NO_RANKS, animationFrame: 0 }

interface DescribedLink {
  key: string
  ranks: [number, number]
  text: string
  /** the bytes of vectors in this run, in both directions together; 0 if they are unknown */
  bytes: number
  /** it uses message ports within one browser, without WebRTC */
  isDirect: boolean
}

/**
 * Collects the bytes of a link, and the text that hovering over it shows.
 * @param ownLinks the traffic that this tab has counted on its own connections
 * @param bytesByLink the bytes of this run as `[sender][receiver]`, if they are known
 */
function describeLink(
  workers: Participant[],
  ranks: [number, number],
  ownLinks: LinkBytes[],
  run: ShownRun | null,
  metrics: MetricsStore,
  bytesByLink: number[][] | null,
): DescribedLink {
  // This tab's own worker is named first.
  const [i, j] = workers[ranks[1]].tab?.self ? ranks.toReversed() : ranks
  const a = workers[i]
  const b = workers[j]
  const isInThisBrowser = ({ id, tab }: Participant) =>
    tab?.self || ownLinks.some((link) => link.peer === id && link.isInSameBrowserRun)
  const isDirect = Boolean(
    !a.simulated && run?.config.links === 'direct' && isInThisBrowser(a) && isInThisBrowser(b),
  )
  const link = {
    key: toLinkKey(...ranks),
    ranks,
    isDirect,
    bytes: bytesByLink ? bytesByLink[i][j] + bytesByLink[j][i] : 0,
  }
  const directSuffix = isDirect ? ` (${swarmTexts.transport.direct})` : ''
  const pairText = `${a.tab?.self ? 'You' : a.name} and ${b.name}${directSuffix}`
  const describeBytes = (sentBytes: number, receivedBytes: number) =>
    `${pairText}: ${formatBytes(sentBytes)} sent, ${formatBytes(receivedBytes)} received`
  if (bytesByLink) return { ...link, text: describeBytes(bytesByLink[i][j], bytesByLink[j][i]) }
  if (a.simulated) {
    const [sentByA, sentByB] = [i, j].map((rank) =>
      formatBytes((run && metrics.workers.get(rank)?.sentBytes) ?? 0),
    )
    return { ...link, text: `${a.name} has sent ${sentByA} in all, ${b.name} ${sentByB}` }
  }
  const ownLink = a.tab?.self && ownLinks.find(({ peer }) => peer === b.id)
  if (!ownLink) return { ...link, text: `${pairText}: counted in their own tabs` }
  return { ...link, text: describeBytes(totalBytes(ownLink.sent), totalBytes(ownLink.received)) }
}
