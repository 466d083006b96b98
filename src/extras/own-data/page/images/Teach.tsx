/*
 * The screen “Teach it together”, which replaces the dashboard. The tabs of a room collect their
 * own images of shared classes, train a classifier together, and try it. "Friends" are simulated
 * workers who join a user who is alone in a room.
 */

import './teach.css'
import { Stack } from '@mantine/core'
import { useState } from 'react'
import { AddWorker, WorkerName } from '../../../../app/api/dashboard.ts'
import { hasWebRtc, useLab } from '../../../../app/api/lab.ts'
import { HeatTable } from '../../../../app/api/tables.ts'
import { Card, ClassName } from '../../../../app/api/widgets.ts'
import { hidesClasses } from '../../room/taught-classes.ts'
import { ScreenHeading } from '../ScreenHeading.tsx'
import { Classes } from './Classes.tsx'
import { useRoomWithDeviceCounts } from './device-counts.ts'
import { EarlierExamplesCard } from './EarlierExamplesCard.tsx'
import { listSimulatedFriends } from './friends.ts'
import { TrainCard } from './TrainCard.tsx'
import { TryIt } from './TryIt.tsx'
import { teachTexts as words } from './texts.ts'

export default function Teach() {
  const hasClasses = useLab((state) => state.room.classes.length > 0)
  // Only one card at a time uses the camera: that of the class with this key, or the one for trying
  // the model.
  const [cameraOwner, setCameraOwner] = useState<string | null>(null)
  return (
    <main className="teach" data-begun={hasClasses}>
      <ScreenHeading words={words} />
      <Classes cameraClassKey={cameraOwner} onCamera={setCameraOwner} />
      {hasClasses && (
        <>
          <Stack className="teach-middle" gap={12}>
            <TrainCard onStart={() => setCameraOwner(null)} />
            <ImageCountTable />
            {hasWebRtc && (
              <section className="card">
                <AddWorker invitesToRoom />
              </section>
            )}
          </Stack>
          <TryIt
            isCameraOn={cameraOwner === TRY_IT_KEY}
            onCamera={(isOn) => setCameraOwner(isOn ? TRY_IT_KEY : null)}
          />
        </>
      )}
      <EarlierExamplesCard />
    </main>
  )
}

/** Stands for the card that tries the model, in place of a class's key, which is never empty. */
const TRY_IT_KEY = ''

/**
 * A table with the number of images that each tab has of each class. There may be many tabs, so
 * each has a row, and this tab comes first.
 */
function ImageCountTable() {
  const room = useRoomWithDeviceCounts()
  const { classes } = room
  const simulatedFriends = listSimulatedFriends(room)
  const tabs = [...room.tabs, ...simulatedFriends].sort((a, b) => Number(b.self) - Number(a.self))
  const countsByTab = tabs.map(({ pictures }) =>
    classes.map(({ key }) => pictures.find((other) => other.key === key)?.count ?? 0),
  )
  const maxCount = Math.max(1, ...countsByTab.flat())
  const classTotals = classes.map((_, label) =>
    countsByTab.reduce((sum, tabCounts) => sum + tabCounts[label], 0),
  )
  // The first row has the totals of all tabs.
  const rows = [
    {
      name: words.all,
      self: false,
      counts: classTotals,
      isHidden: tabs.some(({ pictures }) => hidesClasses(pictures)),
    },
    ...tabs.map(({ name, self, pictures }, i) => ({
      name,
      self,
      counts: countsByTab[i],
      isHidden: hidesClasses(pictures),
    })),
  ]
  return (
    <Card title={words.countsTitle} help={words.countsHelp} className="teach-people" gap={8}>
      <HeatTable
        label={words.countsTitle}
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
            classTotals[label] / Math.max(1, ...classTotals),
            ...countsByTab.map((tabCounts) => tabCounts[label] / maxCount),
          ],
          text: (row: number) => (rows[row].isHidden ? '?' : String(rows[row].counts[label])),
          title: (row: number) =>
            rows[row].isHidden
              ? words.hiddenCount(rows[row].name)
              : words.countCell(rows[row].name, rows[row].counts[label], name),
        }))}
      />
      {simulatedFriends.length > 0 && (
        <p className="dim">
          {words.friendsHelp(simulatedFriends.map(({ className }) => className))}
        </p>
      )}
    </Card>
  )
}
