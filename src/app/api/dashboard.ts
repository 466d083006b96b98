/*
 * The app's API for extras (the optional features in src/extras): the parts of the dashboard that
 * an extra can show on its own screens.
 */

export { buildChartsAsShown, toStableFileName } from '../dashboard/past-runs/as-shown.ts'
export { CsvDialectItems, saveCsvTable } from '../dashboard/past-runs/CsvDialectItems.tsx'
export { ModelItem } from '../dashboard/past-runs/ExportItems.tsx'
export { RunAction } from '../dashboard/past-runs/RunRow.tsx'
export { exportTexts } from '../dashboard/past-runs/texts.ts'
export { AddWorker, DeviceNote, QrCode } from '../dashboard/room/AddWorker.tsx'
export { LockButton } from '../dashboard/room/LockButton.tsx'
export { TabLines, TabName, Tags } from '../dashboard/room/TabLines.tsx'
export { WorkerName } from '../dashboard/room/WorkerName.tsx'
export { Controls } from '../dashboard/run/Controls.tsx'
export { PhoneNote } from '../dashboard/run/PhoneNote.tsx'
export { WhereChoice } from '../dashboard/run/RunForm.tsx'
export { useStartControl } from '../dashboard/run/use-start.ts'
export { toBitmapUrl } from '../dashboard/shards/bitmap.ts'
export { Shards } from '../dashboard/shards/Shards.tsx'
export type { ShardView } from '../dashboard/shards/use-shard-view.ts'
export { LessonChoice } from '../lessons/LessonMenu.tsx'
