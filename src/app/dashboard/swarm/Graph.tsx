/*
 * Draws workers on their topology. A link's width and label show its bytes, and messages run along
 * it while bytes cross it.
 */

import { useElementSize } from '@mantine/hooks'
import { type ReactNode, useEffect, useMemo, useRef, useState } from 'react'
import {
  findExchangeGraph,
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
  getGossipRoundAfter,
  isCompleteGraph,
  listEdges,
  type Participant,
} from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { countLinkBytes } from '../../record/metrics/traffic.ts'
import { type GraphPoint, nodePositions } from './layout.ts'
import { computeLinkWidth, LABEL, placeLinkLabels } from './link-marks.ts'
import type { TileSize } from './Tile.tsx'

/** The tiles are made for this area. The drawing is scaled to have it, whatever its shape. */
const AREA = 560 * 290
/** Two of the largest tiles fit side by side, with a link's label between them. */
const MIN_WIDTH = 466
/** A third of the distance between two messages on a link. */
const DASH_STEP = 7

/**
 * With more links than this, the Tab key skips them, because it would take too long to get past
 * them.
 */
const MAX_FOCUSED = 16
/** So many links are also thinner, or they would cover each other. */
const MANY_LINKS_SCALE = 0.4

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
  const graph = findExchangeGraph(config)
  const { edges, problem } = listEdges(graph, workers)
  const { ref, ...pixels } = useElementSize()
  const width = Math.max(
    MIN_WIDTH,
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
  const hasSteps = run !== null && metrics.maxStep > 0
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const sent = useMemo(
    () => (hasSteps ? countLinkBytes({ ...run, workerCount: workers.length }, metrics) : null),
    [hasSteps, run, workers.length, metrics, revision],
  )
  const links = edges.map(([i, j]) => describeLink(workers, [i, j], ownLinks, run, metrics, sent))
  const isMany = links.length > MAX_FOCUSED
  const busiestBytes = links.reduce((most, { bytes }) => Math.max(most, bytes), 0)
  const labelPlaces = sent && !isMany ? placeLinkLabels(edges, positions, size) : []
  const isLabeled = !isMany && !labelPlaces.includes(null)
  const aboutBytes = !sent
    ? swarmTexts.linkBytes.unknown
    : isLabeled
      ? ''
      : swarmTexts.linkBytes.busiest(formatBytes(busiestBytes))
  return (
    <>
      <div ref={ref} className="swarm-graph" data-many={isMany || undefined}>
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
              width={computeLinkWidth(link.bytes, busiestBytes) * (isMany ? MANY_LINKS_SCALE : 1)}
              canFocus={!isMany}
              dashOffset={-DASH_STEP * (beat % 3)}
              onPoint={setPointed}
            />
          ))}
          {labelPlaces.map(
            (place, i) =>
              place && <LinkLabel key={links[i].key} {...place} bytes={links[i].bytes} />,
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
          links.find(({ key }) => key === pointed)?.text ??
          `${hint(config, workers, present)} ${caption} ${hasSteps && links.length > 0 ? aboutBytes : ''}`}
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
  const at = getGossipRoundAfter(run, metrics.maxStep - 1)
  return {
    number: at.round + 1,
    links: new Set(listEdges(graph, workers, at).edges.map(([i, j]) => linkKey(i, j))),
  }
}

const linkKey = (i: number, j: number) => `${i} ${j}`

function hint(config: RunConfig, workers: Participant[], present: PresentRound | null): string {
  const graph = findExchangeGraph(config)
  if (workers.length === 0) return pageTexts.empty.topology
  if (graph === null) return swarmTexts.noExchangeHint
  if (workers.length === 1)
    return workers[0].simulated ? swarmTexts.aloneSimulatedHint : swarmTexts.aloneHint
  if (present) return swarmTexts.roundHint(present.number)
  if (isChanging(graph)) return swarmTexts.changingHint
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
  onPoint(key: string | null): void
}

function Link({
  link: { key, text, direct },
  from,
  to,
  isActive,
  isFaint,
  width,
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
      strokeWidth={width}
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

/** Screen readers get the amount from the link itself. */
function LinkLabel({ x, y, bytes }: GraphPoint & { bytes: number }) {
  return (
    // biome-ignore lint/a11y/noAriaHiddenOnFocusable: a group of a drawing takes no focus
    <g className="link-label" transform={`translate(${x} ${y})`} aria-hidden="true">
      <rect x={-LABEL.width / 2} y={-LABEL.height / 2} {...LABEL} rx={LABEL.height / 2} />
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
    for (const { rank, sentBytes } of metrics.listWorkers()) {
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
  /** of vectors in this run, in both directions together; 0 if they are unknown */
  bytes: number
  /** through message ports within one browser, without WebRTC */
  direct: boolean
}

/** @param sent bytes of this run by sender and receiver, if they are known */
function describeLink(
  workers: Participant[],
  ranks: [number, number],
  ownLinks: LinkBytes[],
  run: ShownRun | null,
  metrics: MetricsStore,
  sent: number[][] | null,
): DescribedLink {
  // This tab's own worker is named first.
  const [i, j] = workers[ranks[1]].tab?.self ? ranks.toReversed() : ranks
  const [a, b] = [workers[i], workers[j]]
  const isHere = ({ id, tab }: Participant) =>
    tab?.self || ownLinks.some((link) => link.peer === id && link.near)
  const direct = Boolean(!a.simulated && run?.config.links === 'direct' && isHere(a) && isHere(b))
  const link = { key: linkKey(...ranks), ranks, direct, bytes: sent ? sent[i][j] + sent[j][i] : 0 }
  const way = direct ? ` (${swarmTexts.ways.direct})` : ''
  const pair = `${a.tab?.self ? 'You' : a.name} and ${b.name}${way}`
  const describeBytes = (out: number, back: number) =>
    `${pair}: ${formatBytes(out)} sent, ${formatBytes(back)} received`
  if (sent) return { ...link, text: describeBytes(sent[i][j], sent[j][i]) }
  if (a.simulated) {
    const [first, second] = [i, j].map((rank) =>
      formatBytes((run && metrics.workers.get(rank)?.sentBytes) ?? 0),
    )
    return { ...link, text: `${a.name} has sent ${first} in all, ${b.name} ${second}` }
  }
  const counted = a.tab?.self && ownLinks.find(({ peer }) => peer === b.id)
  if (!counted) return { ...link, text: `${pair}: counted in their own tabs` }
  return { ...link, text: describeBytes(totalBytes(counted.sent), totalBytes(counted.received)) }
}
