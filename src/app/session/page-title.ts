import { atMostEvery } from '../base/at-most-every.ts'
import { formatCount } from '../base/format.ts'
import { headerTexts } from '../base/texts/header.ts'
import { type LabState, useLab } from '../lab/store.ts'

/** The browser redraws its tab bar for every new title. */
const TITLE_EVERY_MS = 1_000

export function keepTitle(): void {
  const show = atMostEvery(TITLE_EVERY_MS, () => {
    const title = pageTitle(useLab.getState())
    if (document.title !== title) document.title = title
  })
  useLab.subscribe(show)
}

/** Title of the browser tab. It begins with the state of the run, because tabs are narrow. */
function pageTitle({ room, run, metrics }: Pick<LabState, 'room' | 'run' | 'metrics'>): string {
  const name = room.tabs.find((tab) => tab.self)?.name
  const place = name ? `${name} · ${headerTexts.brand}` : headerTexts.brand
  if (!run) return place
  switch (run.phase) {
    case 'running':
      return `▶ ${formatCount(metrics.maxStep)}/${formatCount(run.config.steps)} · ${place}`
    case 'paused':
      return `❚❚ ${formatCount(metrics.maxStep)}/${formatCount(run.config.steps)} · ${place}`
    case 'preparing':
      return `… ${place}`
    case 'finished':
      return `✓ ${place}`
    case 'stopped':
      return `■ ${place}`
    case 'failed':
      return `! ${place}`
    case 'replay':
      return `${headerTexts.runPhase.replay} · ${place}`
    default:
      run.phase satisfies never
      return place
  }
}
