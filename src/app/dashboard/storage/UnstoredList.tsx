import { Stack } from '@mantine/core'
import { buildRunFileName } from '../../base/download.ts'
import { storeUnstored, useUnstored } from '../../lab/past-runs/full-storage.ts'
import { loadTrainedModel } from '../../lab/past-runs/stored-model.ts'
import { loadMetrics, useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { RowButton, StoredRow } from './StoredRow.tsx'
import { storageTexts } from './texts.ts'

const texts = storageTexts.unstored

/** Lists what the browser has refused to store, and offers to download the runs among that. */
export function UnstoredList() {
  const unstored = useUnstored(({ all }) => all)
  const runs = useStoredRuns((state) => state.runs)
  if (unstored.length === 0) return null
  return (
    <Stack gap={4} mb={10}>
      <p className="problem">{texts.text}</p>
      <ul className="stored-rows">
        {unstored.map(({ id, name }) => {
          const run = runs?.find((candidate) => candidate.id === id)
          return (
            <StoredRow key={id} name={name}>
              {run && (
                <RowButton label={texts.downloadLabel(name)} onClick={() => downloadRun(run)}>
                  {texts.download}
                </RowButton>
              )}
              <RowButton onClick={storeUnstored}>{texts.storeAgain}</RowButton>
            </StoredRow>
          )
        })}
      </ul>
    </Stack>
  )
}

async function downloadRun(run: ArchivedRun): Promise<void> {
  const { saveZip } = await import('../past-runs/export-files.ts')
  const name = buildRunFileName(run.name, run.endedAtMs)
  await saveZip({ run, metrics: await loadMetrics(run) }, name, await loadTrainedModel(run))
}
