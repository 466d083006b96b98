/* For extras: formats, texts and storage. These need no screen, so threads can use them too. */

export { atMostEvery } from '../base/at-most-every.ts'
export { completed } from '../base/database.ts'
export { classNamesOf } from '../base/datasets.ts'
export { download, fileNameOf } from '../base/download.ts'
export { isEmbedded } from '../base/embedded.ts'
export {
  capitalized,
  formatBits,
  formatBytes,
  formatCount,
  formatDateTime,
  formatDuration,
  formatNumber,
  formatPercent,
  formatPlace,
  isolated,
} from '../base/format.ts'
export { codeOf, valueIn } from '../base/link-code.ts'
export { takeLock, takenLocks } from '../base/locks.ts'
export { readPageQuery } from '../base/page-query.ts'
export { type Line, PEN, pictureOf, pointsOf } from '../base/pen.ts'
export {
  isActive,
  isHost,
  isLockedByOtherTab,
  type ShownRoom,
  type ShownRun,
  type ShownTab,
  type ViewName,
} from '../base/state.ts'
export { browserStorage, keepsData, storageProblem, tabStorage } from '../base/storage.ts'
export { headerTexts } from '../base/texts/header.ts'
export { atStep, axisNames, fieldLabel } from '../base/texts/labels.ts'
export { pageTexts } from '../base/texts/page.ts'
export { isAppleMobile } from '../base/webgpu-advice.ts'
export { hasWords, inWords, MAX_CHARACTERS } from '../base/words.ts'
