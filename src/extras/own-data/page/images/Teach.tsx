import './teach.css'
import { Stack } from '@mantine/core'
import { useState } from 'react'
import { AddWorker, WorkerName } from '../../../../app/api/dashboard.ts'
import { hasWebRtc, useLab } from '../../../../app/api/lab.ts'
import { HeatTable } from '../../../../app/api/tables.ts'
import { Card, ClassName } from '../../../../app/api/widgets.ts'
import { ScreenHeading } from '../ScreenHeading.tsx'
import { Classes } from './Classes.tsx'
import { friendsIn } from './friends.ts'
import { TrainCard } from './TrainCard.tsx'
import { TryIt } from './TryIt.tsx'
import { teachTexts as words } from './texts.ts'

/**
 * The screen “Teach it together”, which replaces the dashboard: collect pictures, train, try the
 * model.
 */
export default function Teach() {
  const anyClasses = useLab((state) => state.room.classes.length > 0)
  // Only one place at a time uses the camera: a class, or the trial of the model.
  const [camera, setCamera] = useState<string | null>(null)
  return (
    <main className="teach" data-begun={anyClasses}>
      <ScreenHeading words={words} />
      <Classes camera={camera} onCamera={setCamera} />
      {anyClasses && (
        <>
          <Stack className="teach-middle" gap={12}>
            <TrainCard onStart={() => setCamera(null)} />
            <People />
            {hasWebRtc && (
              <section className="card">
                <AddWorker invitesToRoom />
              </section>
            )}
          </Stack>
          <TryIt camera={camera === TRIAL} onCamera={(on) => setCamera(on ? TRIAL : null)} />
        </>
      )}
    </main>
  )
}

/** Stands for the trial in place of a class's key, which is never empty. */
const TRIAL = ''

/**
 * A table with the number of pictures that each tab has of each class. There may be many tabs, so
 * each has a row, and this one comes first.
 */
function People() {
  const room = useLab((state) => state.room)
  const { classes } = room
  const friends = friendsIn(room)
  const tabs = [...room.tabs, ...friends].sort((a, b) => Number(b.self) - Number(a.self))
  const counts = tabs.map(({ pictures }) =>
    classes.map(({ key }) => pictures.find((other) => other.key === key)?.count ?? 0),
  )
  const most = Math.max(1, ...counts.flat())
  const total = classes.map((_, label) => counts.reduce((sum, own) => sum + own[label], 0))
  const rows = [
    { name: words.all, self: false, counts: total },
    ...tabs.map(({ name, self }, i) => ({ name, self, counts: counts[i] })),
  ]
  return (
    <Card title={words.people} help={words.peopleHelp} className="teach-people" gap={8}>
      <HeatTable
        label={words.people}
        rowsHeading=""
        rows={rows.map(({ name }) => name)}
        renderRowHeader={(row) => (
          <WorkerName rank={null} name={rows[row].name} isSelf={rows[row].self} />
        )}
        showsNumbers
        columns={classes.map(({ key, name }, label) => ({
          key,
          header: <ClassName name={name} />,
          fractions: [
            total[label] / Math.max(1, ...total),
            ...counts.map((own) => own[label] / most),
          ],
          text: (row: number) => String(rows[row].counts[label]),
          title: (row: number) => words.countOf(rows[row].name, rows[row].counts[label], name),
        }))}
      />
      {friends.length > 0 && (
        <p className="dim">{words.friendsHelp(friends.map(({ draws }) => draws))}</p>
      )}
    </Card>
  )
}
