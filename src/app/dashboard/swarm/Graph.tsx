/* Draws workers on their topology. Messages run along a link while bytes cross it. */

import { useElementSize } from '@mantine/hooks'
import { type ReactNode, useEffect, useMemo, useRef, useState } from 'react'
import {
  exchangeGraph,
  findPartnerKind,
  isChanging,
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
  edgesOf,
  isComplete,
  type Participant,
  roundAfter,
} from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { type GraphPoint, nodePositions } from './layout.ts'
import type { TileSize } from './Tile.tsx'

/** The tiles are made for this area. The drawing is scaled to have it, whatever its shape. */
const AREA = 560 * 290
/** A third of the distance between two messages on a link. */
const DASH_STEP = 7

/**
 * With more links than this, the Tab key skips them, because it would take too long to get past
 * them.
 */
const MAX_FOCUSED = 16

interface Props {
  config: RunConfig
  /** null for the next run */
  run: ShownRun | null
  workers: Participant[]
  tiles: ReactNode[]
  size: TileSize
  label: string
  caption: string
}

export function Graph({ config, run, workers, tiles, size, label, caption }: Props) {
  const ownLinks = useLab((state) => state.links)
  const graph = exchangeGraph(config)
  const { edges, problem } = edgesOf(graph, workers)
  const { ref, ...pixels } = useElementSize()
  const width = Math.max(
    440,
    Math.min(640, Math.sqrt((AREA * pixels.width) / pixels.height) || 560),
  )
  const height = AREA / width
  const positions = useMemo(
    () => nodePositions(graph, workers.length, { width, height }, size),
    [graph, workers.length, width, height, size],
  )
  const { metrics, revision } = useLiveMetrics()
  const present = presentRound(graph, workers, run, metrics)
  const { ranks: active, beat } = useActivity(metrics, revision)
  const [pointed, setPointed] = useState<string | null>(null)
  const links = edges.map(([i, j]) => describeLink(workers, i, j, ownLinks, run, metrics))
  return (
    <>
      <div ref={ref} className="swarm-graph" data-many={links.length > MAX_FOCUSED || undefined}>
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
              isActive={
                link.ranks.every((rank) => active.has(rank)) &&
                present?.links.has(link.key) !== false
              }
              isFaint={present?.links.has(link.key) === false}
              canFocus={links.length <= MAX_FOCUSED}
              dashOffset={-DASH_STEP * (beat % 3)}
              onPoint={setPointed}
            />
          ))}
          {positions.map(({ x, y }, rank) => (
            <g key={workers[rank].id} transform={`translate(${x} ${y})`}>
              {tiles[rank]}
            </g>
          ))}
        </svg>
      </div>
      <p className="takeaway">
        {problem ??
          links.find(({ key }) => key === pointed)?.text ??
          `${hint(config, workers, present)} ${caption}`}
      </p>
    </>
  )
}

/** The latest gossip round, for graphs whose links change every round. */
interface PresentRound {
  /** counted from 1 */
  number: number
  /** keys of its links */
  links: ReadonlySet<string>
}

function presentRound(
  graph: ExchangeGraph,
  workers: Participant[],
  run: ShownRun | null,
  metrics: MetricsStore,
): PresentRound | null {
  if (graph === null || !isChanging(graph) || !run || metrics.maxStep === 0) return null
  const at = roundAfter(run, metrics.maxStep - 1)
  return {
    number: at.round + 1,
    links: new Set(edgesOf(graph, workers, at).edges.map(([i, j]) => linkKey(i, j))),
  }
}

const linkKey = (i: number, j: number) => `${i} ${j}`

function hint(config: RunConfig, workers: Participant[], present: PresentRound | null): string {
  const graph = exchangeGraph(config)
  if (workers.length === 0) return pageTexts.empty.topology
  if (graph === null) return swarmTexts.noExchangeHint
  if (workers.length === 1)
    return workers[0].simulated ? swarmTexts.aloneSimulatedHint : swarmTexts.aloneHint
  if (present) return swarmTexts.roundHint(present.number)
  if (isChanging(graph)) return swarmTexts.changingHint
  return findPartnerKind(config) === 'neighbors' && isComplete(graph, workers)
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
  canFocus: boolean
  dashOffset: number
  /**
   * called with the link's key when the pointer or the focus reaches it, and with null when it
   * leaves
   */
  onPoint(key: string | null): void
}

function Link({
  link: { key, text, direct },
  from,
  to,
  isActive,
  isFaint,
  canFocus,
  dashOffset,
  onPoint,
}: LinkProps) {
  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: focus shows the bytes of a link, as hovering does
    <g
      className="link"
      data-faint={isFaint}
      data-direct={direct}
      tabIndex={canFocus ? 0 : -1}
      role="img"
      aria-label={text}
      onPointerEnter={() => onPoint(key)}
      onPointerLeave={() => onPoint(null)}
      onFocus={() => onPoint(key)}
      onBlur={() => onPoint(null)}
    >
      <LinkLine from={from} to={to} className="link-reach" />
      <LinkLine from={from} to={to} className="link-line" />
      {isActive && (
        <LinkLine from={from} to={to} className="link-messages" dashOffset={dashOffset} />
      )}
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
 * A link stays lit for this time after its bytes, because rounds can take longer than a refresh.
 */
const LIT_MS = 5_000

interface Activity {
  /** ranks that have sent bytes recently */
  ranks: ReadonlySet<number>
  /** increases whenever bytes were sent, and moves the dashes */
  beat: number
}

function useActivity(metrics: MetricsStore, revision: number): Activity {
  const nowMs = useLab((state) => state.nowMs)
  const running = useLab((state) => state.run?.phase === 'running')
  const previous = useRef({
    metrics,
    bytes: new Map<number, number>(),
    sentAtMs: new Map<number, number>(),
  })
  const [activity, setActivity] = useState<Activity>({ ranks: nobody, beat: 0 })
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  useEffect(() => {
    if (previous.current.metrics !== metrics)
      previous.current = { metrics, bytes: new Map(), sentAtMs: new Map() }
    const { bytes, sentAtMs } = previous.current
    let flows = 0
    for (const { rank, sentBytes } of metrics.ranked()) {
      if (sentBytes > (bytes.get(rank) ?? 0)) {
        sentAtMs.set(rank, nowMs)
        flows = 1
      }
      bytes.set(rank, sentBytes)
    }
    const ranks = new Set(
      [...sentAtMs].filter(([, atMs]) => nowMs - atMs <= LIT_MS).map(([rank]) => rank),
    )
    setActivity((before) =>
      flows === 0 && sameRanks(before.ranks, ranks) ? before : { ranks, beat: before.beat + flows },
    )
  }, [metrics, revision, nowMs])
  return running ? activity : still
}

const sameRanks = (a: ReadonlySet<number>, b: ReadonlySet<number>) =>
  a.size === b.size && [...a].every((rank) => b.has(rank))

const nobody: ReadonlySet<number> = new Set()
const still: Activity = { ranks: nobody, beat: 0 }

interface DescribedLink {
  key: string
  ranks: [number, number]
  text: string
  /** through message ports within one browser, without WebRTC */
  direct: boolean
}

function describeLink(
  workers: Participant[],
  i: number,
  j: number,
  links: LinkBytes[],
  run: ShownRun | null,
  metrics: MetricsStore,
): DescribedLink {
  const [a, b] = [workers[i], workers[j]]
  const key = linkKey(i, j)
  if (a.simulated) {
    const sent = [i, j].map((rank) =>
      formatBytes((run && metrics.workers.get(rank)?.sentBytes) ?? 0),
    )
    return {
      key,
      ranks: [i, j],
      text: `${a.name} has sent ${sent[0]} in all, ${b.name} ${sent[1]}`,
      direct: false,
    }
  }
  const isHere = ({ id, tab }: Participant) =>
    tab?.self || links.some((link) => link.peer === id && link.near)
  const direct = run?.config.links === 'direct' && isHere(a) && isHere(b)
  const way = direct ? ` (${swarmTexts.ways.direct})` : ''
  const self = a.tab?.self ? a : b.tab?.self ? b : null
  const other = self === a ? b : a
  const counted = self && links.find((link) => link.peer === other.id)
  if (!counted)
    return {
      key,
      ranks: [i, j],
      text: `${a.name} and ${b.name}${way}: counted in their own tabs`,
      direct,
    }
  const bytes = `${formatBytes(totalBytes(counted.sent))} sent, ${formatBytes(totalBytes(counted.received))} received`
  return { key, ranks: [i, j], text: `You and ${other.name}${way}: ${bytes}`, direct }
}
