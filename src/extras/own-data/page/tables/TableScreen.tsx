import { Stack } from '@mantine/core'
import { useEffect } from 'react'
import { AddWorker } from '../../../../app/api/dashboard.ts'
import { hasWebRtc } from '../../../../app/api/lab.ts'
import { ScreenHeading } from '../ScreenHeading.tsx'
import { Columns } from './Columns.tsx'
import { Findings } from './Findings.tsx'
import { useLearned } from './learning.ts'
import { openTables } from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { TableFile } from './TableFile.tsx'
import { TrainTables } from './TrainTables.tsx'
import { TryRow } from './TryRow.tsx'
import { tableTexts as words } from './texts.ts'
import './table.css'

/**
 * The screen “Learn from a table”, which replaces the dashboard: bring a table, choose its columns,
 * train, try the model.
 */
export default function TableScreen() {
  const hasTables = useNextTables(({ tabs }) => tabs.length > 0)
  const trained = useLearned((state) => state.trained)
  const isBegun = hasTables || trained !== null
  usePastedCells()
  return (
    <main className="tables" data-begun={isBegun}>
      <ScreenHeading words={words} />
      <Stack gap={12}>
        <TableFile />
        {hasTables && <Columns />}
      </Stack>
      {isBegun && (
        <>
          <Stack gap={12}>
            <TrainTables />
            {hasWebRtc && (
              <section className="card">
                <AddWorker invitesToRoom />
              </section>
            )}
          </Stack>
          <Stack className="table-results" gap={12}>
            <Findings />
            {trained && <TryRow key={JSON.stringify(trained.layout)} trained={trained} />}
          </Stack>
        </>
      )}
    </main>
  )
}

/** Takes cells that somebody has copied in a spreadsheet, which are lines with tabs. */
function usePastedCells(): void {
  useEffect(() => {
    const paste = ({ target, clipboardData }: ClipboardEvent) => {
      if (
        !clipboardData ||
        (target instanceof Element &&
          target.matches('input:not([type=checkbox], [type=radio]), textarea'))
      )
        return
      const text = clipboardData.getData('text/plain')
      // Excel also offers a picture of the cells, as a file.
      if (text.trim().includes('\n')) void openTables([new File([text], words.file.pasted)])
      else if (clipboardData.files.length > 0) void openTables([...clipboardData.files])
    }
    document.addEventListener('paste', paste)
    return () => document.removeEventListener('paste', paste)
  }, [])
}
