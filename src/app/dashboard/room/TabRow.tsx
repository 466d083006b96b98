/*
 * One entry in the list of a room's participants: a worker, or a tab that only watches. It shows
 * the name, status, speed, main classes and compute backend.
 */

import { ActionIcon, Group, Progress, TextInput } from '@mantine/core'
import { PencilIcon } from 'lucide-react'
import { memo, useState } from 'react'
import {
  countImagesPerStep,
  isAttacker,
  type RunConfig,
  sum,
  usesClientSampling,
} from '../../../engine/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { formatBytes, isolateBidi } from '../../base/format.ts'
import { isRelayed } from '../../base/reach.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { getStageLabel } from '../../base/texts/header.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { getWorkerColor } from '../../base/theme.ts'
import { getTypedKey } from '../../base/widgets/typed-key.ts'
import { useActions } from '../../lab/actions-context.ts'
import { showConnectionHelp } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useThroughputFormatter } from '../../lab/run/live-metrics.ts'
import { describeParticipant } from '../../lab/status.ts'
import { useLab } from '../../lab/store.ts'
import type { Participant } from '../../record/cluster-view.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { averageStepTimes } from '../../record/metrics/step-times.ts'
import { BackendLine } from './BackendLine.tsx'
import { GpuAdvice } from './GpuAdvice.tsx'
import { reachTexts } from './reach-texts.ts'
import { TabLines, TabName, Tags } from './TabLines.tsx'

const RECENT_STEP_COUNT = 20
const MAX_LISTED_CLASSES = 10

interface RowProps {
  participant: Participant
  run: ShownRun | null
  metrics: MetricsStore
  /** says which neighbor the worker is waiting for; null if it is not waiting */
  waitingText: string | null
  /** also show the rank, the step and the bytes sent */
  isDetailed: boolean
}

export function TabRow({ participant, run, metrics, waitingText, isDetailed }: RowProps) {
  const { rank, name, tab, lost, simulated } = participant
  const formatThroughput = useThroughputFormatter()
  const workerMetrics = rank === null || !run ? undefined : metrics.workers.get(rank)
  const cores = useLab((state) => (isActive(run) ? state.coresInUse : null))
  const status = describeParticipant(participant, run, waitingText)
  // The last time that another worker rejected a message of this one.
  const lastRefusal = rank === null || !run ? undefined : metrics.findLastRefusal(rank)
  const imagesPerSecond =
    workerMetrics && run && !lost
      ? workerMetrics.measureImagesPerSecond(countImagesPerStep(run.config, workerMetrics.rank))
      : null
  // Simulated workers take turns on the same cores, which does not count as waiting.
  const stepTimes =
    workerMetrics && !simulated && !lost ? averageStepTimes(workerMetrics, RECENT_STEP_COUNT) : null
  const speedTexts = [
    imagesPerSecond && formatThroughput(imagesPerSecond),
    stepTimes?.totalMs && swarmTexts.waits(stepTimes.parts.wait / stepTimes.totalMs),
  ].filter(Boolean)
  const progressTexts =
    run && workerMetrics && isDetailed
      ? [formatStep(run.config, workerMetrics.step), formatBytes(workerMetrics.sentBytes)]
      : []
  const classCounts =
    rank === null || !run || usesClientSampling(run.config) ? undefined : run.shards?.[rank]
  let rankText = ''
  if (rank !== null && isDetailed) rankText = swarmTexts.rank(rank)
  if (rank === null && isActive(run) && !run.simulation) rankText = swarmTexts.watching
  return (
    <li
      className="member"
      data-lost={lost || undefined}
      style={rank === null ? undefined : { borderLeftColor: getWorkerColor(rank) }}
    >
      <TabLines
        rank={rank}
        name={tab?.self ? <EditableName name={name} /> : name}
        tags={
          <Tags
            flags={{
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
        rankLabel={<span className="tile-rank">{rankText}</span>}
        status={status}
        figures={speedTexts.join(' · ')}
      />
      {progressTexts.length > 0 && <p className="dim">{progressTexts.join(' · ')}</p>}
      {run && classCounts && <MainClasses shard={classCounts} config={run.config} />}
      {lastRefusal && (
        <p className="status lost">
          {swarmTexts.refused.status(swarmTexts.refused.reasons[lastRefusal.reason])}
        </p>
      )}
      {tab?.backend && (
        <Group gap={8} wrap="nowrap" className="small">
          <BackendLine backend={tab.backend} cores={tab.self ? cores : null} />
          {isDetailed && tab.self && (
            <a href="device.html" target="_blank" rel="noreferrer">
              {swarmTexts.howFast}
            </a>
          )}
        </Group>
      )}
      {isDetailed && tab?.self && tab.backend && <GpuAdvice backend={tab.backend} />}
      {tab?.preparing && tab.preparing.fraction < 1 && (
        <Progress
          size={3}
          value={tab.preparing.fraction * 100}
          aria-label={`${name}: ${getStageLabel(tab.preparing.stage)}`}
        />
      )}
    </li>
  )
}

/** The most frequent classes of a worker's shard, with their shares. */
const MainClasses = memo(function MainClasses({
  shard: classCounts,
  config,
}: {
  shard: number[]
  config: RunConfig
}) {
  const classNames = listClassNames(config, classCounts.length)
  const shardSize = sum(classCounts)
  const labels = [...classCounts.keys()]
    .filter((label) => classCounts[label] > 0)
    .sort((a, b) => classCounts[b] - classCounts[a])
  const text = labels
    .slice(0, MAX_LISTED_CLASSES)
    .map(
      (label) =>
        `${isolateBidi(classNames[label] ?? '')} ${Math.round((100 * classCounts[label]) / shardSize)} %`,
    )
    .join(', ')
  return (
    <p className="cut" title={text}>
      {text}
    </p>
  )
})

/** The name of this tab, with a button that turns it into an input field. */
const EditableName = memo(function EditableName({ name }: { name: string }) {
  const actions = useActions()
  const [typedName, setTypedName] = useState<string | null>(null)
  // If editing ends with a key, the focus returns to the button.
  const [wasClosedByKey, setWasClosedByKey] = useState(false)
  if (typedName === null)
    return (
      <>
        <TabName name={name} />
        <ActionIcon
          variant="subtle"
          color="gray"
          size="xs"
          aria-label={swarmTexts.room.rename}
          autoFocus={wasClosedByKey}
          onClick={() => {
            setWasClosedByKey(false)
            setTypedName(name)
          }}
        >
          <PencilIcon size={13} />
        </ActionIcon>
      </>
    )
  const commitName = () => {
    if (typedName.trim() && typedName.trim() !== name) actions.rename(typedName.trim())
    setTypedName(null)
  }
  return (
    <TextInput
      w={130}
      aria-label={swarmTexts.room.rename}
      maxLength={30}
      autoFocus
      value={typedName}
      onChange={(event) => setTypedName(event.currentTarget.value)}
      onBlur={commitName}
      onKeyDown={(event) => {
        const key = getTypedKey(event)
        if (key !== 'Enter' && key !== 'Escape') return
        // Otherwise the same key would press the button that replaces this field and gets the
        // focus, and so reopen the field.
        event.preventDefault()
        setWasClosedByKey(true)
        if (key === 'Enter') commitName()
        else setTypedName(null)
      }}
    />
  )
})

/** A tag for tabs that are reached through a relay or not at all. A click explains more. */
function ReachTag({ peer }: { peer: string }) {
  const kind = useLab(({ connectivity }) => {
    const connection = connectivity.peers.find((candidate) => candidate.peer === peer)
    if (connection?.route && isRelayed(connection.route)) return 'relayed'
    return connection?.reason ? 'unreached' : null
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
