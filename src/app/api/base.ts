/*
 * The app's API for extras (the optional features in src/extras): formats, texts and storage.
 * Nothing here needs a screen, so threads can use it too.
 */

export { listClassNames } from '../base/datasets.ts'
export { buildRunFileName, downloadFile } from '../base/download.ts'
export { isEmbedded } from '../base/embedded.ts'
export {
  capitalize,
  formatAxisValue,
  formatBits,
  formatBytes,
  formatCount,
  formatDateTime,
  formatDuration,
  formatNumber,
  formatPercent,
  isolateBidi,
} from '../base/format.ts'
export { decodeLinkCode, encodeLinkCode } from '../base/link-code.ts'
export { takeLock } from '../base/locks.ts'
export { readPageQuery } from '../base/page-query.ts'
export {
  isActive,
  isLockedByOtherTab,
  isOwnTabHost,
  type ShownRoom,
  type ShownRun,
  type ShownTab,
  type ViewName,
} from '../base/state.ts'
export { browserStorage, tabStorage } from '../base/storage.ts'
export { TabMemory } from '../base/tab-memory.ts'
export { headerTexts } from '../base/texts/header.ts'
export { adaptAxisNames, formatStep, formatStepCount, getFieldLabel } from '../base/texts/labels.ts'
export { pageTexts } from '../base/texts/page.ts'
export { throttle } from '../base/throttle.ts'
export { isAppleMobile } from '../base/webgpu-advice.ts'
export { matchesSearch } from '../base/words.ts'
