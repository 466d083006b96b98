import { formatCount } from '../base/format.ts'
import { headerTexts } from '../base/texts/header.ts'
import { throttle } from '../base/throttle.ts'
import { type LabState, useLab } from '../lab/store.ts'

/**
 * The title changes at most this often, because the browser redraws its tab bar for every new
 * title.
 */
const TITLE_INTERVAL_MS = 1_000

export function syncPageTitle(): void {
  const updateTitle = throttle(TITLE_INTERVAL_MS, () => {
    const title = formatPageTitle(useLab.getState())
    if (document.title !== title) document.title = title
  })
  useLab.subscribe(updateTitle)
}

/**
 * Returns the title of the browser tab. It begins with the state of the run, because tabs are
 * narrow.
 */
function formatPageTitle({
  room,
  run,
  metrics,
}: Pick<LabState, 'room' | 'run' | 'metrics'>): string {
  const name = room.tabs.find((tab) => tab.self)?.name
  const baseTitle = name ? `${name} · ${headerTexts.brand}` : headerTexts.brand
  if (!run) return baseTitle
  switch (run.phase) {
    case 'running':
      return `▶ ${formatCount(metrics.maxStep)}/${formatCount(run.config.steps)} · ${baseTitle}`
    case 'paused':
      return `❚❚ ${formatCount(metrics.maxStep)}/${formatCount(run.config.steps)} · ${baseTitle}`
    case 'preparing':
      return `… ${baseTitle}`
    case 'finished':
      return `✓ ${baseTitle}`
    case 'stopped':
      return `■ ${baseTitle}`
    case 'failed':
      return `! ${baseTitle}`
    case 'replay':
      return `${headerTexts.runPhase.replay} · ${baseTitle}`
    default:
      run.phase satisfies never
      return baseTitle
  }
}
