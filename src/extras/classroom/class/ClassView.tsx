import {
  isLockedByOtherTab,
  isOwnTabHost,
  listClassNames,
  pageTexts,
  type ShownRun,
  type ShownTab,
} from '../../../app/api/base.ts'
import { Controls, LockButton, useStart } from '../../../app/api/dashboard.ts'
import { useActions, useLab, useLiveMetrics } from '../../../app/api/lab.ts'
import { isText } from '../../../engine/index.ts'
import { isHomeRoom } from '../../../p2p/index.ts'
import { ownTextTexts } from '../../own-data/page/text/texts.ts'
import { Assign } from './Assign.tsx'
import { ClassDoor } from './ClassDoor.tsx'
import { TabTile } from './TabTile.tsx'
import type { TileOrder } from './TileMenu.tsx'
import { classTexts } from './texts.ts'
import { type ClassTile, mostOf, tilesOf } from './tiles.ts'
import './class.css'
import { Button, Checkbox, Group, Modal, Stack, Tooltip } from '@mantine/core'
import { useState } from 'react'

/** With this many tabs or more, tiles show less, so that all fit on the screen. */
const MANY = 13

/** All tabs on one screen. The host controls the class here; everybody else only watches. */
export default function ClassView() {
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const { metrics } = useLiveMetrics()
  // Whether a worker is waiting depends on the time.
  useLab((state) => state.nowMs)
  const { hasPermission: allowed } = useStart()
  const [assigning, setAssigning] = useState(false)
  const [pendingOrder, setPendingOrder] = useState<{ id: string; order: TileOrder } | null>(null)
  if (room.phase === 'removed') return <Outside />
  const host = isOwnTabHost(room)
  const steered = isLockedByOtherTab(room) && !allowed
  const tiles = tilesOf(room, run, metrics)
  const shards = run?.simulation ? [] : (run?.shards ?? [])
  const mostPictures = Math.max(1, ...shards.flat())
  const classNames = run ? listClassNames(run.config, shards[0]?.length ?? 0) : []
  const dense = tiles.length >= MANY
  return (
    <Stack className="class-view" gap={10} data-steered={steered || undefined}>
      <ClassHead tiles={tiles} assigning={host && assigning} onAssign={setAssigning} />
      {host && assigning ? (
        <Assign />
      ) : (
        <ul className="tiles" data-dense={dense || undefined} aria-label={classTexts.tabs}>
          {tiles.map((tile) => (
            <TabTile
              key={tile.id}
              tile={tile}
              worker={
                tile.trains && tile.rank !== null ? metrics.workers.get(tile.rank) : undefined
              }
              mostPictures={mostPictures}
              classNames={classNames}
              dense={dense}
              onOrder={
                host && !tile.self && !tile.lost
                  ? (order) => setPendingOrder({ id: tile.id, order })
                  : null
              }
            />
          ))}
        </ul>
      )}
      {host && pendingOrder && (
        <OrderDialog {...pendingOrder} onClose={() => setPendingOrder(null)} />
      )}
    </Stack>
  )
}

function Outside() {
  const actions = useActions()
  return (
    <Stack align="center" gap={12} py={60} c="var(--dim)">
      <p>{classTexts.outside}</p>
      <Button onClick={actions.reenterRoom}>{pageTexts.removed.comeBack}</Button>
    </Stack>
  )
}

const NAMED = 3

interface Props {
  tiles: ClassTile[]
  assigning: boolean
  onAssign(assigning: boolean): void
}

/**
 * Says who controls the class and which place this tab has in it. The host also gets the controls.
 */
function ClassHead({ tiles, assigning, onAssign }: Props) {
  const tabs = useLab((state) => state.room.tabs)
  const locked = useLab((state) => state.room.locked)
  const latecomers = useLab((state) => state.room.latecomers)
  const actions = useActions()
  const run = useLab((state) => state.run)
  const host = tabs.find((tab) => tab.host)
  const own = tiles.find(({ self }) => self)
  return (
    <>
      <div>
        {host && <p className="dim">{steeringText(host, locked)}</p>}
        {own && (
          <p>
            {[classTexts.you(own.name, placeText(own, tiles)), shardText(own, run)]
              .filter(Boolean)
              .join(' ')}
          </p>
        )}
        {run?.simulation && <p className="dim">{classTexts.simulating}</p>}
      </div>
      <DoorButton />
      {host?.self && (
        <div className="class-bar">
          <Controls />
          <Group gap={6}>
            <Tooltip label={classTexts.latecomersHint}>
              <Checkbox
                size="xs"
                label={classTexts.latecomers}
                checked={latecomers}
                onChange={(event) =>
                  actions.changePlan({ latecomers: event.currentTarget.checked })
                }
              />
            </Tooltip>
            <LockButton hasLabel />
            <Button
              variant={assigning ? 'filled' : 'default'}
              aria-pressed={assigning}
              onClick={() => onAssign(!assigning)}
            >
              {assigning ? classTexts.assignDone : classTexts.assign}
            </Button>
          </Group>
        </div>
      )}
    </>
  )
}

/** Leads from somebody's home to a class with a room of its own. */
function DoorButton() {
  const isHome = useLab(({ room }) => isHomeRoom(room.name))
  const [isOpen, setOpen] = useState(false)
  if (!isHome) return null
  return (
    <>
      <Button variant="light" style={{ alignSelf: 'start' }} onClick={() => setOpen(true)}>
        {classTexts.door}
      </Button>
      <ClassDoor opened={isOpen} onClose={() => setOpen(false)} />
    </>
  )
}

function steeringText({ self, name }: ShownTab, locked: boolean): string {
  if (self) return locked ? classTexts.hostLocked : classTexts.host
  return locked ? classTexts.locked(name) : classTexts.open(name)
}

function placeText({ rank, coming, busy, sitsOut }: ClassTile, tiles: ClassTile[]): string {
  if (coming) return classTexts.youCome
  const workers = tiles.filter((tile) => tile.rank !== null).length
  if (rank !== null) return workers === 1 ? classTexts.onlyWorker : classTexts.worker(rank, workers)
  if (busy) return classTexts.youAreBusy
  return sitsOut ? classTexts.youSitOut : classTexts.youWatch
}

function shardText({ shard, rank }: ClassTile, run: ShownRun | null): string {
  if (!shard || !run || rank === null) return ''
  const most = mostOf(shard, listClassNames(run.config, shard.length), NAMED)
  const hasText = isText(run.config.dataset)
  if (run.config.dataset === 'own-texts')
    return classTexts.yourTexts(ownTextTexts.count(shard.reduce((sum, count) => sum + count, 0)))
  const mine = hasText
    ? classTexts.yourAuthors(most)
    : classTexts.yourShard(most, run.config.dataset)
  return rank < run.config.workers ? mine : `${mine} ${classTexts.overlaps(run.config.dataset)}`
}

interface OrderDialogProps {
  id: string
  order: TileOrder
  onClose(): void
}

/** Asks for confirmation before the host does something that cannot be undone. */
function OrderDialog({ id, order, onClose }: OrderDialogProps) {
  const actions = useActions()
  const tab = useLab((state) => state.room.tabs.find((candidate) => candidate.id === id))
  const { title, text, yes, no } = classTexts.orders[order]
  const confirm = () => {
    if (order === 'remove') actions.removeTab(id)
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
        <Button color={order === 'remove' ? 'red' : undefined} onClick={confirm}>
          {yes}
        </Button>
      </Group>
    </Modal>
  )
}
