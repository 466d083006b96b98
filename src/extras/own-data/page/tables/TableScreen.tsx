/*
 * The screen “Learn from a table”, which replaces the dashboard: add a table, choose its columns,
 * train with the other tabs, and try the model.
 */

import { Stack } from '@mantine/core'
import { useEffect } from 'react'
import { AddWorker } from '../../../../app/api/dashboard.ts'
import { hasWebRtc } from '../../../../app/api/lab.ts'
import { ScreenHeading } from '../ScreenHeading.tsx'
import { Columns } from './Columns.tsx'
import { Findings } from './Findings.tsx'
import { useTableResults } from './learning.ts'
import { openTables } from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { TableFile } from './TableFile.tsx'
import { TrainTables } from './TrainTables.tsx'
import { TryRow } from './TryRow.tsx'
import { tableTexts as words } from './texts.ts'
import './table.css'

export default function TableScreen() {
  const hasTables = useNextTables(({ tabs }) => tabs.length > 0)
  const trainedModel = useTableResults((state) => state.trained)
  const hasBegun = hasTables || trainedModel !== null
  usePastedCells()
  return (
    <main className="tables" data-begun={hasBegun}>
      <ScreenHeading words={words} />
      <Stack gap={12}>
        <TableFile />
        {hasTables && <Columns />}
      </Stack>
      {hasBegun && (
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
            {trainedModel && (
              <TryRow key={JSON.stringify(trainedModel.layout)} trained={trainedModel} />
            )}
          </Stack>
        </>
      )}
    </main>
  )
}

/** Opens cells that are pasted from a spreadsheet, which arrive as tab-separated lines. */
function usePastedCells(): void {
  useEffect(() => {
    const handlePaste = ({ target, clipboardData }: ClipboardEvent) => {
      if (
        !clipboardData ||
        (target instanceof Element &&
          target.matches('input:not([type=checkbox], [type=radio]), textarea'))
      )
        return
      const text = clipboardData.getData('text/plain')
      // Text comes first, because Excel also offers an image of the cells as a file.
      if (text.trim().includes('\n')) void openTables([new File([text], words.file.pasted)])
      else if (clipboardData.files.length > 0) void openTables([...clipboardData.files])
    }
    document.addEventListener('paste', handlePaste)
    return () => document.removeEventListener('paste', handlePaste)
  }, [])
}
