import { ActionIcon, Button, Checkbox } from '@mantine/core'
import { ArrowDownIcon, ArrowUpIcon } from 'lucide-react'
import { type KeyboardEvent, useState } from 'react'
import type { ShownTab } from '../../../app/api/base.ts'
import { TabName, Tags } from '../../../app/api/dashboard.ts'
import { useActions, useLab } from '../../../app/api/lab.ts'
import { listFreeTabs } from '../../../app/api/records.ts'
import { defaultAssignment } from '../../../cluster/index.ts'
import { classTexts } from './texts.ts'
import { assignmentOf, moved, takingPart } from './tiles.ts'

/** Lets the host arrange the ranks of the next run. */
export function Assign() {
  const actions = useActions()
  const room = useLab((state) => state.room)
  const [lastMoved, setLastMoved] = useState<string | null>(null)
  const tabs = [...room.tabs].sort((a, b) => a.place - b.place)
  const ranks = new Map(listFreeTabs(room).map(({ id }, rank) => [id, rank]))
  const assignment = assignmentOf(tabs)
  const move = ({ id }: ShownTab, by: -1 | 1) => {
    actions.changePlan({ assignment: moved(assignment, id, by) })
    setLastMoved(id)
  }
  const takePart = ({ id }: ShownTab, takesPart: boolean) => {
    actions.changePlan({ assignment: takingPart(assignment, id, takesPart) })
    setLastMoved(id)
  }
  const lastTab = tabs.find(({ id }) => id === lastMoved)
  return (
    <section aria-label={classTexts.assign}>
      <p className="dim">{classTexts.assignHelp}</p>
      <ol className="assign">
        {tabs.map((tab, place) => (
          <AssignRow
            key={tab.id}
            tab={tab}
            rank={ranks.get(tab.id) ?? null}
            first={place === 0}
            last={place === tabs.length - 1}
            onMove={(by) => move(tab, by)}
            onTakePart={(takesPart) => takePart(tab, takesPart)}
          />
        ))}
      </ol>
      <Button
        variant="default"
        onClick={() => actions.changePlan({ assignment: defaultAssignment })}
      >
        {classTexts.asTheyCame}
      </Button>
      <p className="visually-hidden" role="status">
        {lastTab && placeText(lastTab, ranks.get(lastTab.id) ?? null)}
      </p>
    </section>
  )
}

const placeText = ({ name }: ShownTab, rank: number | null) =>
  rank === null ? classTexts.movedOut(name) : classTexts.moved(name, rank)

interface RowProps {
  tab: ShownTab
  /** null if it will not train */
  rank: number | null
  first: boolean
  last: boolean
  onMove(by: -1 | 1): void
  onTakePart(takesPart: boolean): void
}

function AssignRow({
  tab: { name, self, host, headless, sitsOut, busy },
  rank,
  first,
  last,
  onMove,
  onTakePart,
}: RowProps) {
  const byArrows = (event: KeyboardEvent) => {
    const by = event.key === 'ArrowUp' ? -1 : event.key === 'ArrowDown' ? 1 : null
    if (by === null) return
    event.preventDefault()
    onMove(by)
  }
  // At the ends, the button is not really disabled, because a disabled button would lose the focus.
  const mover = (label: string, by: -1 | 1, atEnd: boolean) => (
    <ActionIcon
      size="sm"
      variant="default"
      aria-label={label}
      aria-disabled={atEnd || undefined}
      data-disabled={atEnd || undefined}
      onClick={() => onMove(by)}
      onKeyDown={byArrows}
    >
      {by === -1 ? <ArrowUpIcon size={12} /> : <ArrowDownIcon size={12} />}
    </ActionIcon>
  )
  return (
    <li className="assign-row" data-out={rank === null || undefined} data-self={self || undefined}>
      <strong>{rank ?? '–'}</strong>
      <TabName name={name} />
      <Tags flags={{ self, host, headless, busy }} />
      <Checkbox
        size="xs"
        ml="auto"
        label={classTexts.takesPart}
        aria-label={classTexts.takesPartLabel(name)}
        checked={!sitsOut}
        onChange={(event) => onTakePart(event.currentTarget.checked)}
      />
      {mover(classTexts.up(name), -1, first)}
      {mover(classTexts.down(name), 1, last)}
    </li>
  )
}
