/*
 * The view “Class”, with one tile for each tab of the room. The host, who is the teacher, controls
 * the school class here; everybody else only watches. The classes of the data set are called labels
 * here, except in names from other files.
 */

import {
  isLockedByOtherTab,
  isOwnTabHost,
  listClassNames,
  pageTexts,
  type ShownRun,
  type ShownTab,
} from '../../../app/api/base.ts'
import { Controls, LockButton, useStartControl } from '../../../app/api/dashboard.ts'
import { useActions, useLab, useLiveMetrics } from '../../../app/api/lab.ts'
import { isText } from '../../../engine/index.ts'
import { isHomeRoom } from '../../../p2p/index.ts'
import { ownTextTexts } from '../../own-data/page/text/texts.ts'
import { ClassDialog } from './ClassDialog.tsx'
import { RankEditor } from './RankEditor.tsx'
import { TabTile } from './TabTile.tsx'
import type { TileAction } from './TileMenu.tsx'
import { classTexts } from './texts.ts'
import { buildClassTiles, type ClassTile, formatLargestClasses } from './tiles.ts'
import './class.css'
import { Button, Checkbox, Group, Modal, Stack, Tooltip } from '@mantine/core'
import { useState } from 'react'

/** With this many tabs or more, tiles show less, so that all fit on the screen. */
const MIN_TABS_FOR_DENSE_TILES = 13

export default function ClassView() {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  // Renders again as the clock ticks, because whether a worker counts as waiting depends on the
  // time.
  useLab((state) => state.nowMs)
  // Whoever may press the Start button may control runs.
  const { hasPermission: mayControlRuns } = useStartControl()
  const [isAssigningRanks, setIsAssigningRanks] = useState(false)
  const [pendingAction, setPendingAction] = useState<{ id: string; action: TileAction } | null>(
    null,
  )
  if (room.phase === 'removed') return <RemovedNote />
  const isHost = isOwnTabHost(room)
  const isControlledByHost = isLockedByOtherTab(room) && !mayControlRuns
  const tiles = buildClassTiles(room, run, metrics)
  const labelCountsByWorker = run?.simulation ? [] : (run?.shards ?? [])
  const maxLabelCount = Math.max(1, ...labelCountsByWorker.flat())
  const labelNames = run ? listClassNames(run.config, labelCountsByWorker[0]?.length ?? 0) : []
  const isDense = tiles.length >= MIN_TABS_FOR_DENSE_TILES
  return (
    <Stack className="class-view" gap={10} data-steered={isControlledByHost || undefined}>
      <ClassHeader
        tiles={tiles}
        isAssigning={isHost && isAssigningRanks}
        onAssigningChange={setIsAssigningRanks}
      />
      {isHost && isAssigningRanks ? (
        <RankEditor />
      ) : (
        <ul className="tiles" data-dense={isDense || undefined} aria-label={classTexts.tabs}>
          {tiles.map((tile) => (
            <TabTile
              key={tile.id}
              tile={tile}
              worker={
                tile.progress && tile.rank !== null ? metrics.workers.get(tile.rank) : undefined
              }
              maxClassCount={maxLabelCount}
              classNames={labelNames}
              isDense={isDense}
              onAction={
                isHost && !tile.self && !tile.lost
                  ? (action) => setPendingAction({ id: tile.id, action })
                  : null
              }
            />
          ))}
        </ul>
      )}
      {isHost && pendingAction && (
        <ConfirmActionDialog {...pendingAction} onClose={() => setPendingAction(null)} />
      )}
    </Stack>
  )
}

function RemovedNote() {
  const actions = useActions()
  return (
    <Stack align="center" gap={12} py={60} c="var(--dim)">
      <p>{classTexts.notInRoom}</p>
      <Button onClick={actions.reenterRoom}>{pageTexts.removed.comeBack}</Button>
    </Stack>
  )
}

const MAX_NAMED_LABELS = 3

interface Props {
  tiles: ClassTile[]
  isAssigning: boolean
  onAssigningChange(isAssigningRanks: boolean): void
}

/**
 * Says who controls the school class, and which role and shard this tab has in it. The host also
 * gets the controls.
 */
function ClassHeader({ tiles, isAssigning: isAssigningRanks, onAssigningChange }: Props) {
  const tabs = useLab((state) => state.room.tabs)
  const isLocked = useLab((state) => state.room.locked)
  const admitsLatecomers = useLab((state) => state.room.latecomers)
  const actions = useActions()
  const run = useLab((state) => state.run)
  const host = tabs.find((tab) => tab.host)
  const ownTile = tiles.find(({ self }) => self)
  return (
    <>
      <div>
        {host && <p className="dim">{describeWhoControls(host, isLocked)}</p>}
        {!host && isLocked && <p className="dim">{classTexts.teacherAway}</p>}
        {ownTile && (
          <p>
            {[
              classTexts.youAre(ownTile.name, describeOwnRole(ownTile, tiles)),
              describeOwnShard(ownTile, run),
            ]
              .filter(Boolean)
              .join(' ')}
          </p>
        )}
        {run?.simulation && <p className="dim">{classTexts.simulating}</p>}
      </div>
      <OpenClassButton />
      {host?.self && (
        <div className="class-bar">
          <Controls />
          <Group gap={6}>
            <Tooltip label={classTexts.latecomersHint}>
              <Checkbox
                size="xs"
                label={classTexts.latecomers}
                checked={admitsLatecomers}
                onChange={(event) =>
                  actions.changePlan({ latecomers: event.currentTarget.checked })
                }
              />
            </Tooltip>
            <LockButton hasLabel />
            <Button
              variant={isAssigningRanks ? 'filled' : 'default'}
              aria-pressed={isAssigningRanks}
              onClick={() => onAssigningChange(!isAssigningRanks)}
            >
              {isAssigningRanks ? classTexts.assignDone : classTexts.assign}
            </Button>
          </Group>
        </div>
      )}
    </>
  )
}

/** In a browser's default room, offers to open a class, which has a room of its own. */
function OpenClassButton() {
  const isHome = useLab(({ room }) => isHomeRoom(room.name))
  const [isOpen, setOpen] = useState(false)
  if (!isHome) return null
  return (
    <>
      <Button variant="light" style={{ alignSelf: 'start' }} onClick={() => setOpen(true)}>
        {classTexts.leadClass}
      </Button>
      <ClassDialog opened={isOpen} onClose={() => setOpen(false)} />
    </>
  )
}

function describeWhoControls({ self, name }: ShownTab, isLocked: boolean): string {
  if (self) return isLocked ? classTexts.hostLocked : classTexts.host
  return isLocked ? classTexts.locked(name) : classTexts.open(name)
}

function describeOwnRole(
  { rank, isJoining, busy, sitsOut }: ClassTile,
  tiles: ClassTile[],
): string {
  if (isJoining) return classTexts.youJoinSoon
  const workerCount = tiles.filter((tile) => tile.rank !== null).length
  if (rank !== null)
    return workerCount === 1 ? classTexts.onlyWorker : classTexts.worker(rank, workerCount)
  if (busy) return classTexts.youAreBusy
  return sitsOut ? classTexts.youSitOut : classTexts.youWatch
}

function describeOwnShard({ shard, rank }: ClassTile, run: ShownRun | null): string {
  if (!shard || !run || rank === null) return ''
  const mainLabels = formatLargestClasses(
    shard,
    listClassNames(run.config, shard.length),
    MAX_NAMED_LABELS,
  )
  const hasText = isText(run.config.dataset)
  if (run.config.dataset === 'own-texts')
    return classTexts.yourTexts(ownTextTexts.count(shard.reduce((sum, count) => sum + count, 0)))
  const description = hasText
    ? classTexts.yourAuthors(mainLabels)
    : classTexts.yourShard(mainLabels, run.config.dataset)
  // A latecomer's rank lies beyond the planned workers, so its shard overlaps with those of others.
  return rank < run.config.workers
    ? description
    : `${description} ${classTexts.overlaps(run.config.dataset)}`
}

interface ConfirmActionDialogProps {
  id: string
  action: TileAction
  onClose(): void
}

/** Asks for confirmation before the host does something that cannot be undone. */
function ConfirmActionDialog({ id, action, onClose }: ConfirmActionDialogProps) {
  const actions = useActions()
  const tab = useLab((state) => state.room.tabs.find((candidate) => candidate.id === id))
  const { title, text, yes, no } = classTexts.confirmations[action]
  const confirm = () => {
    if (action === 'remove') actions.removeTab(id)
    else actions.makeHost(id)
    onClose()
  }
  return (
    <Modal
      opened={tab !== undefined}
      onClose={onClose}
      title={title(tab?.name ?? '')}
      size="sm"
      centered
      closeButtonProps={{ 'aria-label': no }}
    >
      <p>{text}</p>
      <Group mt="md" justify="flex-end" gap="xs">
        <Button variant="default" onClick={onClose} data-autofocus>
          {no}
        </Button>
        <Button color={action === 'remove' ? 'red' : undefined} onClick={confirm}>
          {yes}
        </Button>
      </Group>
    </Modal>
  )
}
