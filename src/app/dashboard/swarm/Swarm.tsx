/*
 * The workers of the run on screen, or of the next one: who has which classes, who talks to whom,
 * and their accuracy on the chosen class.
 */

import './swarm.css'
import { Group, UnstyledButton } from '@mantine/core'
import { useState } from 'react'
import {
  findExchangeGraph,
  findPartnerKind,
  hasClients,
  isAttacker,
  isOnGpu,
  type RunConfig,
  taskOf,
} from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { classNamesOf } from '../../base/datasets.ts'
import { optionLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { swarmTexts } from '../../lab/room/texts.ts'
import { countSimulatedWorkers, nextDraft } from '../../lab/run/check-run.ts'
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
import { useDeal } from '../shards/use-deal.ts'
import { Graph } from './Graph.tsx'
import { Tile, tileFor } from './Tile.tsx'
import { chooseClass, useShownClass } from './use-shown-class.ts'

export function Swarm() {
  const room = useLab((state) => state.room)
  const next = resolveDraftConfig(useLab(nextDraft))
  const planned = useLab(countSimulatedWorkers)
  const deal = useDeal()
  const run = isNextRunDifferent(room, deal.run, next, planned) ? null : deal.run
  const config = run?.config ?? next
  const workers = listShownWorkers(room, run, planned)
  const { metrics } = useLiveMetrics()
  // Whether a worker is waiting depends on the time.
  useLab((state) => state.nowMs)
  const shards = (taskOf(config) === 'classification' && !hasClients(config) && deal.shards) || []
  const classes = shards.length > 0 ? classNamesOf(config, shards[0].length) : []
  const label = useShownClass(classes, shards, run !== null)
  const size = tileFor(workers.length)
  const samples = useSamples(deal, classes.length > 0 && size.images > 0, size.images)
  const [isDetailed, setIsDetailed] = useState(false)
  const accuracies = workers.map((_, rank) =>
    run ? findClassAccuracy(metrics.workers.get(rank), label) : undefined,
  )
  const tiles = workers.map((worker, rank) => {
    const { text, tone } = describeParticipant(
      worker,
      run,
      describeWaiting(worker, run, metrics, workers),
    )
    const backend = worker.tab?.backend ?? run?.simulation?.backend
    const usual = isAttacker(config, rank)
      ? swarmTexts.attacks
      : backend && (isOnGpu(backend.name) ? 'GPU' : 'CPU')
    return (
      <Tile
        key={worker.id}
        {...{ rank, size, label }}
        name={worker.name}
        isSelf={worker.tab?.self}
        isLost={worker.lost}
        status={tone || worker.coming ? text : usual}
        shortStatus={
          tone ? pageTexts.shortStatus[tone] : worker.coming ? pageTexts.status.coming : usual
        }
        counts={shards[rank]}
        images={samples[rank]}
        className={classes[label]}
        accuracy={accuracies[rank]}
      />
    )
  })
  const departure = run && listDepartures(run, metrics).at(-1)
  const hasFigures = accuracies.some((accuracy) => accuracy !== undefined)
  const aboutFigures = hasFigures
    ? swarmTexts.figures(classes[label])
    : swarmTexts.noFigures(MIN_CLASS_SUPPORT)
  const legend =
    classes.length > 0 && `${swarmTexts.legend(classes[label])} ${run ? aboutFigures : ''}`
  return (
    <Card
      title={swarmTexts.title}
      help={swarmTexts.help}
      unit={[exchangeLabel(config), !run && swarmTexts.nextRun].filter(Boolean).join(' · ')}
      className="swarm"
      legend={
        <Group gap={12}>
          {classes.length > 0 && (
            <select
              className="small-select"
              aria-label={swarmTexts.chosenClass}
              value={classes[label]}
              onChange={(event) => chooseClass(event.currentTarget.value)}
            >
              {classes.map((name) => (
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
        {...{ config, run, workers, tiles, size }}
        label={exchangeLabel(config)}
        caption={departure ? `${departure.text}.` : legend || ''}
      />
      <AddWorker />
      <Tabs isDetailed={isDetailed} />
    </Card>
  )
}

function exchangeLabel(config: RunConfig): string {
  const graph = findExchangeGraph(config)
  if (graph === null) return swarmTexts.noExchange
  if (findPartnerKind(config) === 'neighbors' || typeof graph !== 'string')
    return optionLabel(config.topology)
  return swarmTexts.averagedOver[graph] ?? optionLabel(graph)
}
