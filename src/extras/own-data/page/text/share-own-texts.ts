import { isActive, type ShownRoom, throttle } from '../../../../app/api/base.ts'
import {
  buildShownModel,
  changeWithUndo,
  type LabState,
  leaveReplay,
  setSimulated,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import { storeNames, TabStore } from '../tab-store.ts'
import { mayBeTakenAlong } from '../taken-along.ts'
import { countPassages, hasTexts, joinedTexts, type OwnTexts, useOwnTexts } from './own-texts.ts'
import { ownTextTexts } from './texts.ts'

/** People type faster than anybody needs to know how much. */
const REPORT_EVERY_MS = 400

/**
 * Tells the room how much text of its own this tab has, but never which, and stores the texts for a
 * reload of the tab. When another tab begins to collect texts, this one does too.
 */
export function keepOwnTexts(tab: Tab): void {
  const { coordinator } = tab
  useLab.subscribe(({ run }, before) => {
    if (
      run?.phase !== 'finished' ||
      before.run?.phase === 'finished' ||
      run.simulation ||
      run.config.dataset !== 'own-texts'
    )
      return
    const own = useInsight.getState()
    const [last] = own.run === run.id ? own.models.values() : []
    if (last) getModelRelay(tab).share(buildShownModel(run, last.averaged))
  })

  const tabStore = new TabStore<OwnTexts>(storeNames.texts, ownTextTexts.yours)
  let told: number | null = null
  const tell = throttle(REPORT_EVERY_MS, () => {
    // Texts from earlier stay here, and wait until this tab collects again.
    const passages = collects(useLab.getState()) ? countPassages(useOwnTexts.getState()) : null
    if (passages !== told) coordinator.updateAbout({ passages })
    told = passages
  })
  const store = throttle(REPORT_EVERY_MS, () => {
    const { typed, files } = useOwnTexts.getState()
    void tabStore.put(hasTexts({ typed, files }) ? { typed, files } : null)
  })
  useOwnTexts.subscribe(() => {
    tell()
    store()
  })
  tabStore.get().then(
    (kept) => kept && useOwnTexts.setState((own) => joinedTexts(kept, own)),
    // The user hears of it when texts cannot be stored.
    logIgnored('storage', 'reading stored texts'),
  )
  useLab.subscribe((state, before) => {
    if (collects(state) !== collects(before)) tell()
    if (state.room !== before.room) follow(state, before.room)
  })
  tell()
  follow(useLab.getState(), null)
}

/** Whether this tab's form asks for people's own texts. */
const collects = ({ draft }: LabState) => draft.dataset === 'own-texts'

/** Does what the other tabs in the room call for. */
function follow(state: LabState, before: ShownRoom | null): void {
  const { locked } = state.room
  const collector = collectorIn(state.room, locked)
  if (
    collector &&
    !(before && collectorIn(before, locked)) &&
    !collects(state) &&
    mayBeTakenAlong(state)
  )
    joinIn(collector.name)
  // Whoever was alone has simulated workers. From now on, the others bring texts too.
  else if (
    collects(state) &&
    before?.tabs.length === 1 &&
    state.room.tabs.length > 1 &&
    !isActive(state.run)
  )
    setSimulated(false)
}

/** Another tab that collects texts. In a locked room, only the host takes the others along. */
const collectorIn = ({ tabs }: ShownRoom, locked: boolean) =>
  tabs.find(({ self, host, passages }) => !self && passages !== null && (host || !locked))

function joinIn(name: string): void {
  leaveReplay()
  changeWithUndo(
    useLab,
    { draft: { dataset: 'own-texts' }, simulated: false, view: 'predictions', screen: 'dashboard' },
    ownTextTexts.joined(name),
  )
}
