import { Box } from '@mantine/core'
import { exchangeGraph, isChanging, partnersOf, type RunConfig } from '../../../engine/index.ts'
import { plannedIn } from '../../../library/index.ts'
import { totalBytes } from '../../../p2p/index.ts'
import { formatBytes, formatNumber, isolated } from '../../base/format.ts'
import type { LinkBytes, ShownRun, ShownTab } from '../../base/state.ts'
import { optionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { workerColor } from '../../base/theme.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { swarmTexts } from '../../lab/room/texts.ts'
import { nextDraft, simulatedWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import {
  type ExchangeGraph,
  edgesOf,
  isNextRunDifferent,
  type Participant,
  roundAfter,
  shortName,
  workersOf,
} from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { stepTimes } from '../../record/metrics/step-times.ts'
import { type GraphPoint, nameLength, nodePositions } from './topology-layout.ts'
import './topology.css'
import { useEffect, useMemo, useRef, useState } from 'react'

const WIDTH = 300
const HEIGHT = 176
/** Half a period of the dashes on an active link. */
const DASH_STEP = 4.5

/** With more links than this, the Tab key skips them, because it would take too long to get past them. */
const MAX_FOCUSED = 16

/** Which workers exchange with each other, in the run on screen or in the next one. A link lights up when bytes have crossed it. */
export function Topology() {
  const room = useLab((state) => state.room)
  const ownLinks = useLab((state) => state.links)
  const run = useLab((state) => state.run)
  const next = plannedIn(useLab(nextDraft))
  const planned = useLab(simulatedWorkers)
  const different = isNextRunDifferent(room, run, next, planned)
  const shownRun = different ? null : run
  const config = shownRun?.config ?? next
  const graph = exchangeGraph(config)
  const label = exchangeLabel(config)
  const workers = workersOf(room, shownRun, planned)
  const { edges, problem } = edgesOf(graph, workers)
  const positions = useMemo(() => nodePositions(graph, workers.length, WIDTH, HEIGHT), [graph, workers.length])
  const { metrics, revision } = useLiveMetrics()
  const present = presentRound(graph, workers, shownRun, metrics)
  const { ranks: active, beat } = useActivity(metrics, revision)
  const [pointed, setPointed] = useState<string | null>(null)
  const links = edges.map(([i, j]) => describeLink(workers, i, j, ownLinks, shownRun, metrics))
  const shown = links.find((link) => link.key === pointed)
  return (
    <Card title={swarmTexts.topology} help={swarmTexts.cardHelp.topology} unit={different ? `${label} · ${swarmTexts.nextRun}` : label}>
      {workers.length === 0 ? (
        <p className="empty">{pageTexts.empty.topology}</p>
      ) : (
        // biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on
        <svg className="topology" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="group" aria-label={swarmTexts.topologyOf(label, workers.length)}>
          {links.map((link) => (
            <Link
              key={link.key}
              link={link}
              from={positions[link.ranks[0]]}
              to={positions[link.ranks[1]]}
              isActive={link.ranks.every((rank) => active.has(rank)) && present?.links.has(link.key) !== false}
              isFaint={present?.links.has(link.key) === false}
              canFocus={links.length <= MAX_FOCUSED}
              dashOffset={DASH_STEP * (beat % 2)}
              onPoint={setPointed}
            />
          ))}
          {workers.map((worker) => (
            <Node
              key={worker.id}
              worker={worker}
              color={different ? 'var(--axis)' : workerColor(worker.rank ?? 0)}
              at={positions[worker.rank ?? 0]}
              count={workers.length}
              letters={nameLength(graph, workers.length)}
            />
          ))}
        </svg>
      )}
      <Box component="p" className="dim small" mih="2.8em" ta="center" aria-live="off">
        {problem ?? shown?.text ?? waySentence(shownRun, ownLinks, metrics) ?? hint(graph, workers, different, present)}
      </Box>
      <LinkTable />
    </Card>
  )
}

/** The latest gossip round, for graphs whose links change every round. */
interface PresentRound {
  /** counted from 1 */
  number: number
  /** keys of its links */
  links: ReadonlySet<string>
}

function presentRound(graph: ExchangeGraph, workers: Participant[], run: ShownRun | null, metrics: MetricsStore): PresentRound | null {
  if (graph === null || !isChanging(graph) || !run || metrics.maxStep === 0) return null
  const at = roundAfter(run, metrics.maxStep - 1)
  return { number: at.round + 1, links: new Set(edgesOf(graph, workers, at).edges.map(([i, j]) => linkKey(i, j))) }
}

/** Number of recent steps over which waiting times are averaged. */
const WINDOW = 20

/** Direct links are not worth mentioning if they would save less than this at each step. */
const WORTH_SAVING_MS = 1

/**
 * Says how this tab's vectors travel, or how much time direct links would save. Null if no other tab of the run is in the same browser, or if there
 * is little to save.
 */
function waySentence(run: ShownRun | null, links: LinkBytes[], metrics: MetricsStore): string | null {
  const self = links.length > 0 && run && !run.simulation && useLab.getState().room.tabs.find((tab) => tab.self)
  if (!self) return null
  const inRun = links.filter(({ peer }) => run.workers.some(({ id, lost }) => id === peer && !lost))
  const near = inRun.filter((link) => link.near).length
  if (near === 0) return null
  if (run.config.links === 'direct') return swarmTexts.ways.areDirect(near, inRun.length)
  // The worker that waits least is the slowest one. The others wait longer only for it to compute, which direct links would not change.
  const waits = metrics.ranked().map((worker) => stepTimes(worker, WINDOW)?.parts ?? { send: 0, wait: Number.POSITIVE_INFINITY })
  const leastMs = Math.min(...waits.map(({ send, wait }) => send + wait))
  return Number.isFinite(leastMs) && leastMs >= WORTH_SAVING_MS
    ? swarmTexts.ways.couldBeDirect(near, inRun.length, formatNumber(leastMs))
    : null
}

const linkKey = (i: number, j: number) => `${i} ${j}`

/** Empty unless neighbors gossip: a global average reaches every worker at once. */

function exchangeLabel(config: RunConfig): string {
  const graph = exchangeGraph(config)
  if (graph === null) return swarmTexts.noExchange
  if (partnersOf(config) === 'neighbors' || typeof graph !== 'string') return optionLabel(config.topology)
  return swarmTexts.averagedOver[graph] ?? optionLabel(graph)
}

function hint(graph: ExchangeGraph, workers: Participant[], different: boolean, present: PresentRound | null): string {
  if (workers.length === 0) return ''
  if (graph === null) return swarmTexts.noExchangeHint
  if (workers.length === 1) return workers[0].simulated ? swarmTexts.aloneSimulatedHint : swarmTexts.aloneHint
  if (present) return swarmTexts.roundHint(present.number)
  if (isChanging(graph)) return swarmTexts.changingHint
  return different ? swarmTexts.nextRunHint : swarmTexts.linkHint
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
  /** called with the link's key when the pointer or the focus reaches it, and with null when it leaves */
  onPoint(key: string | null): void
}

function Link({ link: { key, text, direct }, from, to, isActive, isFaint, canFocus, dashOffset, onPoint }: LinkProps) {
  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: focus shows the bytes of a link, as hovering does
    <g
      className="link"
      data-active={isActive}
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
      <LinkLine from={from} to={to} className="link-line" dashOffset={dashOffset} />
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
  return <line className={className} x1={from.x} y1={from.y} x2={to.x} y2={to.y} strokeDashoffset={dashOffset} />
}

interface NodeProps {
  worker: Participant
  color: string
  at: GraphPoint
  count: number
  /** number of letters of its name that fit */
  letters: number
}

function Node({ worker, color, at, count, letters }: NodeProps) {
  const radius = count <= 8 ? 14 : count <= 20 ? 10 : count <= 40 ? 6 : 3
  const { name, tab, lost, simulated } = worker
  return (
    <g className="node" data-lost={lost} transform={`translate(${at.x} ${at.y})`}>
      <title>{`${name}${tab?.self ? ' (you)' : ''}${tab?.host ? ', host' : ''}${simulated ? ` (${pageTexts.simulated})` : ''}${lost ? ', lost' : ''}`}</title>
      {tab?.self && <circle r={radius + 4} className="node-self" />}
      <circle r={radius} className="node-body" style={{ stroke: color }} />
      {count <= 20 && (
        <text className="node-rank" dy="0.35em">
          {shortName(name)}
        </text>
      )}
      {count <= 8 && (
        <text className="node-name" y={at.y < HEIGHT / 2 - 1 ? -radius - 8 : radius + 16}>
          {isolated(name.length > letters ? `${name.slice(0, letters - 1)}…` : name)}
        </text>
      )}
    </g>
  )
}

/** A link stays lit for this time after its bytes, because rounds can take longer than a refresh. */
const LIT_MS = 2_200

interface Activity {
  /** ranks that have sent bytes recently */
  ranks: ReadonlySet<number>
  /** increases whenever bytes were sent, and moves the dashes */
  beat: number
}

function useActivity(metrics: MetricsStore, revision: number): Activity {
  const nowMs = useLab((state) => state.nowMs)
  const running = useLab((state) => state.run?.phase === 'running')
  const previous = useRef({ metrics, bytes: new Map<number, number>(), sentAtMs: new Map<number, number>() })
  const [activity, setActivity] = useState<Activity>({ ranks: nobody, beat: 0 })
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  useEffect(() => {
    if (previous.current.metrics !== metrics) previous.current = { metrics, bytes: new Map(), sentAtMs: new Map() }
    const { bytes, sentAtMs } = previous.current
    let flows = 0
    for (const { rank, sentBytes } of metrics.ranked()) {
      if (sentBytes > (bytes.get(rank) ?? 0)) {
        sentAtMs.set(rank, nowMs)
        flows = 1
      }
      bytes.set(rank, sentBytes)
    }
    const ranks = new Set([...sentAtMs].filter(([, atMs]) => nowMs - atMs <= LIT_MS).map(([rank]) => rank))
    setActivity((before) => (flows === 0 && sameRanks(before.ranks, ranks) ? before : { ranks, beat: before.beat + flows }))
  }, [metrics, revision, nowMs])
  return running ? activity : still
}

const sameRanks = (a: ReadonlySet<number>, b: ReadonlySet<number>) => a.size === b.size && [...a].every((rank) => b.has(rank))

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
    const sent = [i, j].map((rank) => formatBytes((run && metrics.workers.get(rank)?.sentBytes) ?? 0))
    return { key, ranks: [i, j], text: `${a.name} has sent ${sent[0]} in all, ${b.name} ${sent[1]}`, direct: false }
  }
  const isHere = ({ id, tab }: Participant) => tab?.self || links.some((link) => link.peer === id && link.near)
  const direct = run?.config.links === 'direct' && isHere(a) && isHere(b)
  const way = direct ? ` (${swarmTexts.ways.direct})` : ''
  const self = a.tab?.self ? a : b.tab?.self ? b : null
  const other = self === a ? b : a
  const counted = self && links.find((link) => link.peer === other.id)
  if (!counted) return { key, ranks: [i, j], text: `${a.name} and ${b.name}${way}: counted in their own tabs`, direct }
  const bytes = `${formatBytes(totalBytes(counted.sent))} sent, ${formatBytes(totalBytes(counted.received))} received`
  return { key, ranks: [i, j], text: `You and ${other.name}${way}: ${bytes}`, direct }
}

/** Bytes to and from every other tab, even without a link in the topology: global averages and evaluations need links between all. */
function LinkTable() {
  const [open, setOpen] = useState(false)
  const anyLinks = useLab((state) => state.links.length > 0)
  if (!anyLinks) return null
  return (
    <details className="link-table dim small" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{swarmTexts.links.title}</summary>
      {open && <Table />}
    </details>
  )
}

function Table() {
  const links = useLab((state) => state.links)
  const tabs = useLab((state) => state.room.tabs)
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="scroll" tabIndex={0} aria-label={swarmTexts.links.title}>
      <table width="100%">
        <caption>{swarmTexts.links.caption}</caption>
        <thead>
          <tr>
            <td />
            {swarmTexts.links.columns.map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{byRank(links, tabs).map(rowsOf)}</tbody>
      </table>
    </section>
  )
}

interface NamedLink extends LinkBytes {
  name: string
}

function byRank(links: LinkBytes[], tabs: ShownTab[]): NamedLink[] {
  const inOrder = [...tabs].sort((a, b) => a.rank - b.rank)
  return inOrder.flatMap(({ id, name }) => links.filter(({ peer }) => peer === id).map((link) => ({ ...link, name })))
}

function rowsOf({ peer, name, sent, received }: NamedLink) {
  const ways = [
    { title: swarmTexts.links.to(name), bytes: sent },
    { title: swarmTexts.links.from(name), bytes: received },
  ]
  return ways.map(({ title, bytes: { payload, framing, control } }) => (
    <tr key={`${peer} ${title}`}>
      <th scope="row" className="cut" title={title}>
        {title}
      </th>
      <td>{formatBytes(payload)}</td>
      <td>{formatBytes(framing)}</td>
      <td>{formatBytes(control)}</td>
    </tr>
  ))
}
