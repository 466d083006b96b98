import { ActionIcon, Group, Progress, TextInput } from '@mantine/core'
import { PencilIcon } from 'lucide-react'
import { memo, useState } from 'react'
import {
  countImagesPerStep,
  hasClients,
  isAttacker,
  type RunConfig,
  sum,
} from '../../../engine/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { formatBytes, isolated } from '../../base/format.ts'
import { isRelayed } from '../../base/reach.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { stageText } from '../../base/texts/header.ts'
import { atStep } from '../../base/texts/labels.ts'
import { workerColor } from '../../base/theme.ts'
import { typedKey } from '../../base/widgets/typed-key.ts'
import { useActions } from '../../lab/actions-context.ts'
import { showConnectionHelp } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useRateText } from '../../lab/run/live-metrics.ts'
import { describeParticipant } from '../../lab/status.ts'
import { useLab } from '../../lab/store.ts'
import type { Participant } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { averageStepTimes } from '../../record/metrics/step-times.ts'
import { BackendLine } from './BackendLine.tsx'
import { GpuAdvice } from './GpuAdvice.tsx'
import { reachTexts } from './reach-words.ts'
import { TabLines, TabName, Tags } from './TabLines.tsx'

const RECENT_STEPS = 20

interface RowProps {
  participant: Participant
  run: ShownRun | null
  metrics: MetricsStore
  waiting: string | null
  /** with its rank and its bytes */
  detailed: boolean
}

/** A worker or a tab, with its name, classes, backend, speed, and what it is doing. */
export function TabRow({ participant, run, metrics, waiting, detailed }: RowProps) {
  const { rank, name, tab, lost, simulated } = participant
  const rateText = useRateText()
  const worker = rank === null || !run ? undefined : metrics.workers.get(rank)
  const cores = useLab((state) => (isActive(run) ? state.coresInUse : null))
  const status = describeParticipant(participant, run, waiting)
  const refusal = rank === null || !run ? undefined : metrics.findLastRefusal(rank)
  const rate =
    worker && run && !lost
      ? worker.measureImagesPerSecond(countImagesPerStep(run.config, worker.rank))
      : null
  // Simulated workers take turns, which is no waiting.
  const times = worker && !simulated && !lost ? averageStepTimes(worker, RECENT_STEPS) : null
  const pace = [
    rate && rateText(rate),
    times?.totalMs && swarmTexts.waits(times.parts.wait / times.totalMs),
  ].filter(Boolean)
  const numbers =
    run && worker && detailed
      ? [atStep(run.config, worker.step), formatBytes(worker.sentBytes)]
      : []
  const shard = rank === null || !run || hasClients(run.config) ? undefined : run.shards?.[rank]
  return (
    <li
      className="member"
      data-lost={lost || undefined}
      style={rank === null ? undefined : { borderLeftColor: workerColor(rank) }}
    >
      <TabLines
        rank={rank}
        name={tab?.self ? <OwnName name={name} /> : name}
        tags={
          <Tags
            of={{
              self: tab?.self,
              host: tab?.host,
              simulated,
              headless: tab?.headless,
              attacks: run !== null && rank !== null && isAttacker(run.config, rank),
              hidden: tab?.hidden,
            }}
          >
            {tab && <ReachTag peer={tab.id} />}
          </Tags>
        }
        place={
          <span className="tile-rank">
            {rank !== null
              ? detailed && swarmTexts.rank(rank)
              : isActive(run) && !run.simulation
                ? swarmTexts.watching
                : ''}
          </span>
        }
        status={status}
        figures={pace.join(' · ')}
      />
      {numbers.length > 0 && <p className="dim">{numbers.join(' · ')}</p>}
      {run && shard && <MainClasses shard={shard} config={run.config} />}
      {refusal && (
        <p className="status lost">
          {swarmTexts.refused.status(swarmTexts.refused.reasons[refusal.reason])}
        </p>
      )}
      {tab?.backend && (
        <Group gap={8} wrap="nowrap" className="small">
          <BackendLine backend={tab.backend} cores={tab.self ? cores : null} />
          {detailed && tab.self && (
            <a href="device.html" target="_blank" rel="noreferrer">
              {swarmTexts.howFast}
            </a>
          )}
        </Group>
      )}
      {detailed && tab?.self && tab.backend && <GpuAdvice backend={tab.backend} />}
      {tab?.preparing && tab.preparing.fraction < 1 && (
        <Progress
          size={3}
          value={tab.preparing.fraction * 100}
          aria-label={`${name}: ${stageText(tab.preparing.stage)}`}
        />
      )}
    </li>
  )
}

/** The classes of which a worker has most, with their shares of its shard. */
const MainClasses = memo(function MainClasses({
  shard,
  config,
}: {
  shard: number[]
  config: RunConfig
}) {
  const [names, all] = [classNamesOf(config, shard.length), sum(shard)]
  const labels = [...shard.keys()]
    .filter((label) => shard[label] > 0)
    .sort((a, b) => shard[b] - shard[a])
  const text = labels
    .slice(0, 10)
    .map((label) => `${isolated(names[label] ?? '')} ${Math.round((100 * shard[label]) / all)} %`)
    .join(', ')
  return (
    <p className="cut" title={text}>
      {text}
    </p>
  )
})

const OwnName = memo(function OwnName({ name }: { name: string }) {
  const actions = useActions()
  const [draft, setDraft] = useState<string | null>(null)
  const [byKey, setByKey] = useState(false)
  if (draft === null)
    return (
      <>
        <TabName name={name} />
        <ActionIcon
          variant="subtle"
          color="gray"
          size="xs"
          aria-label={swarmTexts.room.rename}
          autoFocus={byKey}
          onClick={() => {
            setByKey(false)
            setDraft(name)
          }}
        >
          <PencilIcon size={13} />
        </ActionIcon>
      </>
    )
  const done = () => {
    if (draft.trim() && draft.trim() !== name) actions.rename(draft.trim())
    setDraft(null)
  }
  return (
    <TextInput
      w={130}
      aria-label={swarmTexts.room.rename}
      maxLength={30}
      autoFocus
      value={draft}
      onChange={(event) => setDraft(event.currentTarget.value)}
      onBlur={done}
      onKeyDown={(event) => {
        const key = typedKey(event)
        if (key !== 'Enter' && key !== 'Escape') return
        // Otherwise, the same key would press the button that takes the place of this field and the
        // focus, and open the field again.
        event.preventDefault()
        setByKey(true)
        if (key === 'Enter') done()
        else setDraft(null)
      }}
    />
  )
})

/** A tag for tabs that are reached through a relay or not at all. A click explains more. */
function ReachTag({ peer }: { peer: string }) {
  const kind = useLab(({ reach }) => {
    const facts = reach.peers.find((candidate) => candidate.peer === peer)
    return facts?.way && isRelayed(facts.way) ? 'relayed' : facts?.reason ? 'unreached' : null
  })
  if (!kind) return null
  return (
    <button
      type="button"
      className={`tag ${kind === 'unreached' ? 'warn' : ''}`}
      aria-haspopup="dialog"
      title={reachTexts.title}
      onClick={() => showConnectionHelp(true)}
    >
      {reachTexts.tag[kind]}
    </button>
  )
}
