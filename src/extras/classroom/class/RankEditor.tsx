/*
 * Lets the host of a room order its tabs, which decides their ranks in the next run, and choose
 * which tabs sit out.
 */

import { ActionIcon, Button, Checkbox } from '@mantine/core'
import { ArrowDownIcon, ArrowUpIcon } from 'lucide-react'
import { type KeyboardEvent, useState } from 'react'
import type { ShownTab } from '../../../app/api/base.ts'
import { TabName, Tags } from '../../../app/api/dashboard.ts'
import { useActions, useLab } from '../../../app/api/lab.ts'
import { listFreeTabs } from '../../../app/api/records.ts'
import { defaultAssignment } from '../../../cluster/index.ts'
import { classTexts } from './texts.ts'
import { moveInAssignment, readAssignment, setParticipation } from './tiles.ts'

export function RankEditor() {
  const actions = useActions()
  const room = useLab((state) => state.room)
  const [lastMovedId, setLastMovedId] = useState<string | null>(null)
  const tabs = [...room.tabs].sort((a, b) => a.place - b.place)
  const rankByTabId = new Map(listFreeTabs(room).map(({ id }, rank) => [id, rank]))
  const assignment = readAssignment(tabs)
  const move = ({ id }: ShownTab, direction: -1 | 1) => {
    actions.changePlan({ assignment: moveInAssignment(assignment, id, direction) })
    setLastMovedId(id)
  }
  const setTakesPart = ({ id }: ShownTab, takesPart: boolean) => {
    actions.changePlan({ assignment: setParticipation(assignment, id, takesPart) })
    setLastMovedId(id)
  }
  const lastMovedTab = tabs.find(({ id }) => id === lastMovedId)
  return (
    <section aria-label={classTexts.assign}>
      <p className="dim">{classTexts.assignHelp}</p>
      <ol className="assign">
        {tabs.map((tab, index) => (
          <RankRow
            key={tab.id}
            tab={tab}
            rank={rankByTabId.get(tab.id) ?? null}
            isFirst={index === 0}
            isLast={index === tabs.length - 1}
            onMove={(direction) => move(tab, direction)}
            onTakePart={(takesPart) => setTakesPart(tab, takesPart)}
          />
        ))}
      </ol>
      <Button
        variant="default"
        onClick={() => actions.changePlan({ assignment: defaultAssignment })}
      >
        {classTexts.orderOfArrival}
      </Button>
      <p className="visually-hidden" role="status">
        {lastMovedTab && describeNewRank(lastMovedTab, rankByTabId.get(lastMovedTab.id) ?? null)}
      </p>
    </section>
  )
}

const describeNewRank = ({ name }: ShownTab, rank: number | null) =>
  rank === null ? classTexts.movedOut(name) : classTexts.moved(name, rank)

interface RowProps {
  tab: ShownTab
  /** null if it will not train */
  rank: number | null
  isFirst: boolean
  isLast: boolean
  onMove(direction: -1 | 1): void
  onTakePart(takesPart: boolean): void
}

function RankRow({
  tab: { name, self: isSelf, host: isHost, headless, sitsOut, busy },
  rank,
  isFirst,
  isLast,
  onMove,
  onTakePart,
}: RowProps) {
  const moveWithArrowKeys = (event: KeyboardEvent) => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return
    event.preventDefault()
    onMove(event.key === 'ArrowUp' ? -1 : 1)
  }
  // At the ends, the button is not really disabled, because a disabled button would lose the focus.
  const renderMoveButton = (label: string, direction: -1 | 1, isAtEnd: boolean) => (
    <ActionIcon
      size="sm"
      variant="default"
      aria-label={label}
      aria-disabled={isAtEnd || undefined}
      data-disabled={isAtEnd || undefined}
      onClick={() => onMove(direction)}
      onKeyDown={moveWithArrowKeys}
    >
      {direction === -1 ? <ArrowUpIcon size={12} /> : <ArrowDownIcon size={12} />}
    </ActionIcon>
  )
  return (
    <li
      className="assign-row"
      data-out={rank === null || undefined}
      data-self={isSelf || undefined}
    >
      <strong>{rank ?? '–'}</strong>
      <TabName name={name} />
      <Tags flags={{ self: isSelf, host: isHost, headless, busy }} />
      <Checkbox
        size="xs"
        ml="auto"
        label={classTexts.takesPart}
        aria-label={classTexts.takesPartLabel(name)}
        checked={!sitsOut}
        onChange={(event) => onTakePart(event.currentTarget.checked)}
      />
      {renderMoveButton(classTexts.up(name), -1, isFirst)}
      {renderMoveButton(classTexts.down(name), 1, isLast)}
    </li>
  )
}
