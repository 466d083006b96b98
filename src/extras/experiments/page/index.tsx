/*
 * What the optional feature (*extra*) "experiments" adds to the page: the view "Compare", exports
 * of notebooks and reports, and records, which are the entries of the leaderboard. The keys of
 * `parts` name the places of the page where these components appear.
 */

import { Menu } from '@mantine/core'
import { GitCompareArrowsIcon } from 'lucide-react'
import { lazy } from 'react'
import { pageTexts } from '../../../app/api/base.ts'
import { RunAction } from '../../../app/api/dashboard.ts'
import type { PageExtra } from '../../../app/api/lab.ts'
import { logErrors, pastRunTexts } from '../../../app/api/lab.ts'
import {
  openSavedComparison,
  openSweepFile,
  rememberedComparison,
  startComparisonFromRun,
  useComparison,
  watchComparison,
} from './compare/store.ts'
import { askForRecord, useRecord } from './leaderboard/shown-record.ts'

const menuTexts = {
  notebook: 'Notebook for Python (.ipynb)',
  html: 'Report, one file (.html)',
  record: 'Record that others can check…',
}

const RecordBar = lazy(() => import('./leaderboard/RecordBar.tsx'))
const loadSaveModule = () => import('./report/save.ts')

function ShownRecord() {
  const shownRecord = useRecord((state) => state.shown)
  return shownRecord && <RecordBar shown={shownRecord} />
}

export const experimentsPage: PageExtra = {
  views: [
    {
      name: 'compare',
      label: pageTexts.views.compare,
      Content: lazy(() => import('./compare/CompareView.tsx')),
    },
  ],
  parts: {
    aboveViews: { Content: ShownRecord },
    runButtons: {
      Content: ({ run }) => (
        <RunAction
          label={pastRunTexts.storedRuns.compareVariants(run.name)}
          onClick={() => startComparisonFromRun(run)}
        >
          <GitCompareArrowsIcon size={15} />
        </RunAction>
      ),
    },
    dataExports: {
      Content: ({ save }) => (
        <Menu.Item
          onClick={() => void save(async (...run) => (await loadSaveModule()).saveNotebook(...run))}
        >
          {menuTexts.notebook}
        </Menu.Item>
      ),
    },
    reportExports: {
      Content: ({ save }) => (
        <>
          <Menu.Item
            onClick={() => void save(async (run) => (await loadSaveModule()).saveReport(run))}
          >
            {menuTexts.html}
          </Menu.Item>
          <Menu.Item
            onClick={() => void save(({ run, metrics }, name) => askForRecord(run, metrics, name))}
          >
            {menuTexts.record}
          </Menu.Item>
        </>
      ),
    },
  },
  fileTypes: [
    {
      priority: 40,
      accepts: ([{ name }]) => /\.ya?ml$/i.test(name),
      open: ([file]) => openSweepFile(file),
    },
  ],
  beforeRoom: watchComparison,
  start({ actions, tab }) {
    const remembered = rememberedComparison.get()
    if (!remembered) return
    // A tab that was opened to read shared results must not join the run of the user's other tabs.
    if (remembered.isShared) tab.coordinator.updateAbout({ onlyReads: true })
    logErrors(async () => {
      await openSavedComparison(remembered.key, remembered.isRunning)
      if (!useComparison.getState().comparison?.isRunning) return
      const { runComparison } = await import('./compare/queue.ts')
      await runComparison(actions, { afterReload: true })
    })
  },
}
