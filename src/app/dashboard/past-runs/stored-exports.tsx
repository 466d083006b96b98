/* The exports of a run that come from the browser's storage. They are read when its menu opens. */

import { Menu } from '@mantine/core'
import { useEffect, useState } from 'react'
import { logIgnored, type TrainedModel } from '../../../engine/index.ts'
import { buildRunFileName } from '../../base/download.ts'
import { isEmbedded } from '../../base/embedded.ts'
import type { InterruptedRun } from '../../lab/action-types.ts'
import { loadDatabase } from '../../lab/past-runs/open-archive.ts'
import { downloadStoredCheckpoint } from '../../lab/past-runs/run-files.ts'
import { loadTrainedModel } from '../../lab/past-runs/stored-model.ts'
import { loadRecord } from '../../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { logFailure } from './run-actions.ts'

/** Returns the latest stored model of a run, and a name for its files. */
export function useStoredModel(runId: string) {
  const [model, setModel] = useState<{ name: string; trained: TrainedModel } | null>(null)
  useEffect(() => {
    const load = async () => {
      const run = await loadRecord(runId)
      const trained = run && (await loadTrainedModel(run))
      if (trained) setModel({ name: buildRunFileName(run.name, run.endedAtMs), trained })
    }
    logFailure(load())
  }, [runId])
  return model
}

export async function findStoredCheckpoint(runId: string): Promise<InterruptedRun | undefined> {
  const run = isEmbedded ? undefined : await loadRecord(runId)
  return run && (await loadDatabase()).checkpoints.findCheckpoint(run)
}

export function StoredCheckpointItem({ runId }: { runId: string }) {
  const [checkpoint, setCheckpoint] = useState<InterruptedRun>()
  useEffect(() => {
    findStoredCheckpoint(runId).then(setCheckpoint, logIgnored('storage', 'finding a checkpoint'))
  }, [runId])
  const { save, none, notWhole } = pastRunTexts.checkpoint
  const problem = checkpoint ? !checkpoint.isWhole && notWhole : none
  return (
    <Menu.Item
      disabled={Boolean(problem)}
      title={problem || undefined}
      onClick={() => checkpoint && logFailure(downloadStoredCheckpoint(checkpoint))}
    >
      {save}
    </Menu.Item>
  )
}
