/* What this page has learned from tables, and what it keeps of its own one for a reload. */

import { create } from 'zustand'
import { isActive } from '../../../../app/api/base.ts'
import { addToLog, buildShownModel, useInsight, useLab } from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { getErrorMessage, logIgnored, sum } from '../../../../engine/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import { isTableModel, type TableModel } from '../../tables/findings.ts'
import { storeNames, TabStore } from '../tab-store.ts'
import { inThread } from '../threads.ts'
import { type ChosenFiles, readSource, useOwnTable } from './own-table.ts'
import { keepNextTables, tablesIn } from './room-tables.ts'
import { tableTexts } from './texts.ts'

interface Learned {
  /** the model of the last finished run; null before */
  trained: TableModel | null
  /** null if this tab has only watched */
  findings: TableFindings | 'under way' | null
}

export const useLearned = create<Learned>()(() => ({ trained: null, findings: null }))

/** Takes the model of a run in which this tab did not train. */
export const takeTableModel = (trained: TableModel): void =>
  useLearned.setState({ trained, findings: null })

export function keepTables(tab: Tab): void {
  keepNextTables(tab)
  void keepSource()
  let comparing: AbortController | null = null
  useLab.subscribe(({ run }, before) => {
    if (run?.phase !== 'finished' || !isActive(before.run) || before.run.id !== run.id) return
    const own = useInsight.getState()
    const [last] = own.run === run.id ? own.models.values() : []
    const trained = last && buildShownModel(run, last.averaged)
    if (!trained || !isTableModel(trained)) return
    if (!run.simulation) getModelRelay(tab).share(trained)
    const tables = tablesIn(run.simulation ? run.config.workers : null)
    useLearned.setState({ trained, findings: tables && 'under way' })
    comparing?.abort()
    comparing = new AbortController()
    if (!tables) return
    inThread((jobs) => jobs.aloneAndTogether(trained, run.config, tables), comparing.signal).then(
      (findings) => useLearned.setState((now) => (now.trained === trained ? { findings } : {})),
      (error: unknown) => {
        useLearned.setState({ findings: null })
        addToLog('error', tableTexts.findings.failed(getErrorMessage(error)))
      },
    )
  })
}

/** Larger files would take long to store, and fill the place that browsers give a page. */
const MAX_KEPT_BYTES = 30_000_000

export const isKept = ({ files }: ChosenFiles): boolean =>
  sum(files.map(({ size }) => size)) <= MAX_KEPT_BYTES

/** Files are stored as bytes, because Safari's private windows store no File. */
type KeptSource = Omit<ChosenFiles, 'files'> & { files: { name: string; bytes: ArrayBuffer }[] }

async function keepSource(): Promise<void> {
  const tabStore = new TabStore<KeptSource>(storeNames.table, tableTexts.yours)
  let storing = Promise.resolve()
  useOwnTable.subscribe(({ source }, before) => {
    if (source === before.source) return
    const store = async () => {
      if (!source || !isKept(source)) return tabStore.put(null)
      const files = await Promise.all(
        source.files.map(async (file) => ({ name: file.name, bytes: await file.arrayBuffer() })),
      )
      return tabStore.put({ ...source, files })
    }
    // A file that has changed on the disk cannot be read again, and an older table must not come
    // back in its place.
    storing = storing.then(store).catch(() => tabStore.put(null))
  })
  const kept = await tabStore.get().catch(logIgnored('storage', 'reading a stored table'))
  const { source, progress } = useOwnTable.getState()
  if (kept && !source && progress === null)
    await readSource({
      ...kept,
      files: kept.files.map(({ name, bytes }) => new File([bytes], name)),
    })
}
