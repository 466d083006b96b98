import { logIgnored, selectCifarFiles } from '../../engine/index.ts'
import type { LabActions } from '../lab/action-types.ts'
import type { FileType } from '../lab/extras.ts'
import {
  importRun,
  importRunFolder,
  isCheckpointFile,
  isMetricsFile,
  isRunFolder,
} from '../lab/past-runs/run-files.ts'
import { useLab } from '../lab/store.ts'

/**
 * Opens files that the user has dropped or chosen: a checkpoint, the metrics of a run, or a type
 * that an optional feature (an *extra*) handles. The handler with the highest priority that accepts
 * them wins. Errors appear in the log.
 * @param openOtherFiles gets data set files, and files that no handler accepts
 */
export async function openFiles(
  files: File[],
  { openRun }: Pick<LabActions, 'openRun'>,
  openOtherFiles: (files: File[]) => void,
): Promise<void> {
  if (files.length === 0) return
  const state = useLab.getState()
  const fileTypes: FileType[] = [
    { priority: 95, accepts: isRunFolder, open: importRunFolder },
    { priority: 70, accepts: ([file]) => isMetricsFile(file), open: ([file]) => importRun(file) },
    {
      priority: 70,
      accepts: ([file]) => isCheckpointFile(file),
      open: ([file]) => openRun(file).catch(logIgnored('storage', 'opening a checkpoint')),
    },
    // The folder of CIFAR-10 has a readme.html. This entry keeps handlers with a lower priority
    // from taking the folder for an HTML file.
    {
      priority: 50,
      accepts: (candidates) => selectCifarFiles(candidates).length > 1,
      open: openOtherFiles,
    },
    ...state.extras.flatMap((extra) => extra.fileTypes ?? []),
  ]
  for (const { accepts, open } of fileTypes.sort((a, b) => b.priority - a.priority))
    if (await accepts(files, state)) return void open(files)
  openOtherFiles(files)
}
