/*
 * The card that draws the "swarm": the workers of the run on screen, or of the next one, on their
 * topology. Each tile shows a worker's classes, and its accuracy on one chosen class.
 */

import './swarm.css'
import { Group, UnstyledButton } from '@mantine/core'
import { useState } from 'react'
import {
  findExchangeGraph,
  findPartnerKind,
  getTask,
  isAttacker,
  isOnGpu,
  type RunConfig,
  usesClientSampling,
} from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { listClassNames } from '../../base/datasets.ts'
import { getOptionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { swarmTexts } from '../../lab/room/texts.ts'
import { countSimulatedWorkers, getNextRunDraft } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { describeParticipant } from '../../lab/status.ts'
import { useLab } from '../../lab/store.ts'
import { isNextRunDifferent, listShownWorkers } from '../../record/cluster-view.ts'
import { listDepartures } from '../../record/departures.ts'
import { findClassAccuracy, MIN_CLASS_SUPPORT } from '../../record/metrics/latest.ts'
import { AddWorker } from '../room/AddWorker.tsx'
import { LockButton } from '../room/LockButton.tsx'
import { describeWaiting, RoomProblem, Tabs } from '../room/Tabs.tsx'
import { useSamples } from '../shards/Samples.tsx'
import { useShardView } from '../shards/use-shard-view.ts'
import { Graph } from './Graph.tsx'
import { chooseTileSize, Tile } from './Tile.tsx'
import { chooseClass, useShownClass } from './use-shown-class.ts'

export function Swarm() {
  const room = useLab((state) => state.room)
  const nextConfig = resolveDraftConfig(useLab(getNextRunDraft))
  const simulatedWorkerCount = useLab(countSimulatedWorkers)
  const shardView = useShardView()
  const run = isNextRunDifferent(room, shardView.run, nextConfig, simulatedWorkerCount)
    ? null
    : shardView.run
  const config = run?.config ?? nextConfig
  const workers = listShownWorkers(room, run, simulatedWorkerCount)
  const { metrics } = useLiveMetrics()
  // Subscribes to the clock, because whether a worker counts as waiting depends on the time.
  useLab((state) => state.nowMs)
  const hasClassShards = getTask(config) === 'classification' && !usesClientSampling(config)
  const classCountsByWorker = hasClassShards ? (shardView.shards ?? []) : []
  const classNames =
    classCountsByWorker.length > 0 ? listClassNames(config, classCountsByWorker[0].length) : []
  const shownClassIndex = useShownClass(classNames, classCountsByWorker, run !== null)
  const tileSize = chooseTileSize(workers.length)
  const samples = useSamples(
    shardView,
    classNames.length > 0 && tileSize.imageCount > 0,
    tileSize.imageCount,
  )
  const [isDetailed, setIsDetailed] = useState(false)
  const accuracies = workers.map((_, rank) =>
    run ? findClassAccuracy(metrics.workers.get(rank), shownClassIndex) : undefined,
  )
  const tiles = workers.map((worker, rank) => {
    // `tone` marks a lost or waiting worker, and is empty for all others.
    const { text, tone } = describeParticipant(
      worker,
      run,
      describeWaiting(worker, run, metrics, workers),
    )
    const backend = worker.tab?.backend ?? run?.simulation?.backend
    const hardware = backend && (isOnGpu(backend.name) ? 'GPU' : 'CPU')
    const defaultStatus = isAttacker(config, rank) ? swarmTexts.attacks : hardware
    let shortStatus: string | null | undefined = defaultStatus
    if (tone) shortStatus = pageTexts.shortStatus[tone]
    else if (worker.isJoining) shortStatus = pageTexts.status.joining
    return (
      <Tile
        key={worker.id}
        rank={rank}
        size={tileSize}
        chosenClass={shownClassIndex}
        name={worker.name}
        isSelf={worker.tab?.self}
        isLost={worker.lost}
        status={tone || worker.isJoining ? text : defaultStatus}
        shortStatus={shortStatus}
        counts={classCountsByWorker[rank]}
        images={samples[rank]}
        chosenClassName={classNames[shownClassIndex]}
        accuracy={accuracies[rank]}
      />
    )
  })
  const departure = run && listDepartures(run, metrics).at(-1)
  const hasAccuracies = accuracies.some((accuracy) => accuracy !== undefined)
  const accuracyNote = hasAccuracies
    ? swarmTexts.figures(classNames[shownClassIndex])
    : swarmTexts.noFigures(MIN_CLASS_SUPPORT)
  const legend =
    classNames.length > 0 &&
    `${swarmTexts.legend(classNames[shownClassIndex])} ${run ? accuracyNote : ''}`
  return (
    <Card
      title={swarmTexts.title}
      help={swarmTexts.help}
      unit={[describeExchange(config), !run && swarmTexts.nextRun].filter(Boolean).join(' · ')}
      className="swarm"
      legend={
        <Group gap={12}>
          {classNames.length > 0 && (
            <select
              className="small-select"
              aria-label={swarmTexts.chosenClass}
              value={classNames[shownClassIndex]}
              onChange={(event) => chooseClass(event.currentTarget.value)}
            >
              {classNames.map((name) => (
                <option key={name} value={name}>
                  {name}
                </option>
              ))}
            </select>
          )}
          <UnstyledButton
            className="more"
            aria-expanded={isDetailed}
            onClick={() => setIsDetailed(!isDetailed)}
          >
            {swarmTexts.details}
          </UnstyledButton>
          <LockButton />
        </Group>
      }
    >
      <RoomProblem />
      <Graph
        config={config}
        run={run}
        workers={workers}
        tiles={tiles}
        tileSize={tileSize}
        label={describeExchange(config)}
        caption={departure ? `${departure.text}.` : legend || ''}
      />
      <AddWorker />
      <Tabs isDetailed={isDetailed} />
    </Card>
  )
}

function describeExchange(config: RunConfig): string {
  const graph = findExchangeGraph(config)
  if (graph === null) return swarmTexts.noExchange
  if (findPartnerKind(config) === 'neighbors' || typeof graph !== 'string')
    return getOptionLabel(config.topology)
  return swarmTexts.averagedOver[graph] ?? getOptionLabel(graph)
}
