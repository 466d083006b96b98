import { cifarFilesAmong, isOnnxFile } from '../../engine/index.ts'
import { takeTextFiles } from '../dashboard/shards/OwnTextsCard.tsx'
import type { LabActions } from '../lab/actions.ts'
import { openSweepFile } from '../lab/comparison/store.ts'
import { openTables } from '../lab/own-data/own-table.ts'
import { importRun, isCheckpoint, isMetricsFile } from '../lab/past-runs/run-files.ts'
import { openOnnx } from '../lab/run/imported-model.ts'
import { useLab } from '../lab/store.ts'
import { checkFiles, isHandIn, useHandedIn } from '../lessons/hand-in/handed-in.ts'
import { isLessonFile, openLessonFile } from '../lessons/lesson-file.ts'

/**
 * Opens what somebody has dropped or chosen: a checkpoint, the metrics of a run, what students have handed in, a lesson, a sweep, a PyTorch model, or people's own texts or tables. Errors
 * appear in the log.
 * @param otherwise takes files of another kind
 */
export function openFiles(files: File[], { openRun }: Pick<LabActions, 'openRun'>, otherwise: (files: File[]) => void): void {
  const file = files.at(0)
  if (!file) return
  const onnx = files.find(({ name }) => isOnnxFile(name))
  if (onnx) void openOnnx(onnx, files)
  else if (useLab.getState().screen === 'table') void openTables(files)
  else if (isMetricsFile(file)) void importRun(file)
  else if (isCheckpoint(file)) openRun(file).catch(() => {})
  else if (useLab.getState().draft.dataset === 'own-texts') void takeTextFiles(files)
  // The folder of CIFAR-10 has a readme.html, which is not something that a student has handed in.
  else if (cifarFilesAmong(files).length > 1) otherwise(files)
  else if (/\.ya?ml$/i.test(file.name)) void openSweepFile(file)
  else if (isLessonFile(file)) void openLessonFile(file)
  else if (files.some(isHandIn) || useHandedIn.getState().checking) void checkFiles(files)
  else if (files.every(({ name }) => /\.(csv|tsv|xlsx?|ods)$/i.test(name))) void openTables(files)
  else otherwise(files)
}
