/*
 * Previews the workers of the start page's run and their shards of the data set.
 */

import { Button, Group } from '@mantine/core'
import { FolderPlusIcon } from 'lucide-react'
import { findMainClasses } from '../../engine/index.ts'
import { listClassNames } from '../base/datasets.ts'
import { isExcludedByBeingOffline } from '../base/reach.ts'
import { getWorkerColor } from '../base/theme.ts'
import { reachTexts } from '../dashboard/room/reach-texts.ts'
import { WindowButton } from '../dashboard/room/WindowButton.tsx'
import { WorkerName } from '../dashboard/room/WorkerName.tsx'
import { AlphaSlider } from '../dashboard/shards/AlphaSlider.tsx'
import { useSamples } from '../dashboard/shards/Samples.tsx'
import { openStartPageTab } from '../lab/room/open-tab.ts'
import { hasWebRtc } from '../lab/room/room-on-screen.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { pickPartitionSettings, usePlannedShards } from '../lab/run/planned-shards.ts'
import { useLab } from '../lab/store.ts'
import { mainJobTexts as texts } from './texts.ts'
import type { MainJobState } from './use-main-job.ts'

/** More workers would push the start button off the screen. */
const MAX_SHOWN_WORKERS = 8
const IMAGES_PER_WORKER = 3

/**
 * Shows each worker with some images and the class counts of its shard, and the slider for the
 * Dirichlet α that partitions the data.
 */
export function PlannedWorkers({ job }: { job: MainJobState }) {
  const { tabs, isAlone } = job
  const config = pickPartitionSettings(job.getConfig(job.choice.length))
  const isReady = useLab(
    ({ datasets }) => config.dataset === 'shapes10' || datasets[config.dataset]?.state === 'ready',
  )
  const { shards, problem } = usePlannedShards(isReady ? config : null)
  const samples = useSamples(
    { config, run: null },
    isReady && config.workers <= MAX_SHOWN_WORKERS,
    IMAGES_PER_WORKER,
  )
  const classNames = listClassNames(config, shards?.[0].length ?? 0)
  const ranks = Array.from(
    { length: Math.min(config.workers, MAX_SHOWN_WORKERS) },
    (_, rank) => rank,
  )
  return (
    <>
      <ul className="planned-workers" aria-label={isAlone ? texts.simulatedWorkers : texts.tabs}>
        {ranks.map((rank) => {
          const counts = shards?.[rank] ?? []
          const mainClasses = findMainClasses(counts).map((label) => classNames[label])
          return (
            <li key={rank} style={{ borderColor: getWorkerColor(rank) }}>
              <WorkerName
                rank={rank}
                name={isAlone ? texts.simulatedWorker(rank) : tabs[rank].name}
                isSelf={!isAlone && tabs[rank].self}
              />
              <span className="planned-images">
                {[...new Set(samples[rank]?.flat())].map((url) => (
                  <img key={url} src={url} alt="" />
                ))}
              </span>
              <ClassBars counts={counts} color={getWorkerColor(rank)} />
              <span className="planned-classes dim small" title={mainClasses.join(', ')}>
                {texts.classes(mainClasses)}
              </span>
            </li>
          )
        })}
      </ul>
      {config.workers > ranks.length && <p>{texts.moreTabs(config.workers - ranks.length)}</p>}
      <AlphaSlider
        alpha={job.choice.alpha}
        describe={texts.alpha}
        onSlide={(alpha) => job.choose({ alpha })}
      />
      {problem && (
        <p className="problem" role="alert">
          {problem}
        </p>
      )}
      <OfflineNote />
      {hasWebRtc && (
        <Group gap={12} justify="space-between" wrap="nowrap">
          <p className="dim">{isAlone ? texts.alone : texts.shards}</p>
          <Group gap={6} flex="none">
            <Button
              size="compact-sm"
              variant="light"
              leftSection={<FolderPlusIcon />}
              onClick={() => openStartPageTab('noopener')}
            >
              {swarmTexts.add.tab}
            </Button>
            <WindowButton open={openStartPageTab} />
          </Group>
        </Group>
      )}
    </>
  )
}

/**
 * Says that the device is offline. Otherwise, a second tab would seem to be alone for no reason.
 */
function OfflineNote() {
  const isOffline = useLab(({ connectivity }) => isExcludedByBeingOffline(connectivity.device))
  const { diagnosis, remedy } = reachTexts.findings.offline
  return (
    isOffline && (
      <p className="problem" role="alert">
        {diagnosis} {remedy}
      </p>
    )
  )
}

/** A small histogram of a shard's classes. An empty class still gets a thin bar. */
function ClassBars({ counts, color }: { counts: number[]; color: string }) {
  const largestCount = Math.max(...counts)
  // In the view box, each class is 1 wide, and the largest bar is 1 high.
  const minBarHeight = 0.04
  const bars = counts.map(
    (count, label) => `M${label} 1v${-Math.max(minBarHeight, count / largestCount)}h0.85V1z`,
  )
  return (
    <svg
      className="class-bars"
      viewBox={`0 0 ${counts.length} 1`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <path d={bars.join('')} style={{ fill: color }} />
    </svg>
  )
}
