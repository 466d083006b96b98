import { logIgnored, selectCifarFiles } from '../../engine/index.ts'
import type { LabActions } from '../lab/action-types.ts'
import type { FileType } from '../lab/extras.ts'
import { importRun, isCheckpoint, isMetricsFile } from '../lab/past-runs/run-files.ts'
import { useLab } from '../lab/store.ts'

/**
 * Opens what somebody has dropped or chosen: a checkpoint, the metrics of a run, or a file type of
 * an extra. Errors appear in the log.
 * @param otherwise takes files of another kind
 */
export async function openFiles(
  files: File[],
  { openRun }: Pick<LabActions, 'openRun'>,
  otherwise: (files: File[]) => void,
): Promise<void> {
  if (files.length === 0) return
  const state = useLab.getState()
  const types: FileType[] = [
    { priority: 70, takes: ([file]) => isMetricsFile(file), open: ([file]) => importRun(file) },
    {
      priority: 70,
      takes: ([file]) => isCheckpoint(file),
      open: ([file]) => openRun(file).catch(logIgnored('storage', 'opening a checkpoint')),
    },
    // The folder of CIFAR-10 has a readme.html, which other types would take.
    { priority: 50, takes: (all) => selectCifarFiles(all).length > 1, open: otherwise },
    ...state.extras.flatMap(({ fileTypes = [] }) => fileTypes),
  ]
  for (const { takes, open } of types.sort((a, b) => b.priority - a.priority))
    if (await takes(files, state)) return void open(files)
  otherwise(files)
}
