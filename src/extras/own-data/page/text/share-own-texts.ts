/*
 * The background work for training a language model on the users' own texts. A tab "collects" texts
 * while its settings form has the data set `own-texts`.
 */

import { isActive, type ShownRoom, throttle } from '../../../../app/api/base.ts'
import {
  buildShownModel,
  changeWithUndo,
  fillForm,
  type LabState,
  leaveReplay,
  openView,
  setSimulated,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { roundDownCount } from '../../../../engine/index.ts'
import { listPassageIds } from '../../room/example-ids.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import { canFollowOtherTab } from '../follow-other-tab.ts'
import { OpenItem } from '../stored/open-item.ts'
import {
  buildOwnTextExamples,
  countPassages,
  hasTexts,
  mergeTexts,
  type OwnTexts,
  useOwnTexts,
} from './own-texts.ts'
import { ownTextTexts } from './texts.ts'

/** Announcing and storing are throttled, because the text changes with every keystroke. */
const THROTTLE_INTERVAL_MS = 400

/**
 * Announces to the room how many passages (training examples cut from the texts) this tab has,
 * stores its texts, and shares the model of a finished run. When another tab begins to
 * collect texts, this one does too.
 */
export function startOwnTextsSync(tab: Tab): void {
  const { coordinator } = tab
  /** When a run on the room's texts finishes, its model goes to the tabs that did not train. */
  useLab.subscribe(({ run }, previous) => {
    if (
      run?.phase !== 'finished' ||
      previous.run?.phase === 'finished' ||
      run.simulation ||
      run.config.dataset !== 'own-texts'
    )
      return
    const runModels = useInsight.getState()
    const [reportedModels] = runModels.runId === run.id ? runModels.models.values() : []
    if (reportedModels) getModelRelay(tab).share(buildShownModel(run, reportedModels.averaged))
  })

  const openItem = new OpenItem<OwnTexts>('texts', tab, {
    name: ({ typed, files }) =>
      ownTextTexts.storedName(
        typed,
        files.map(({ name }) => name),
      ),
    show({ typed, files }) {
      useOwnTexts.setState({ typed, files })
      leaveReplay()
      if (!isCollecting(useLab.getState())) fillForm({ draft: { dataset: 'own-texts' } })
      openView('predictions')
    },
    clear: () => useOwnTexts.setState(useOwnTexts.getInitialState()),
  })
  let announcedPassageCount: number | null = null
  const announcePassages = throttle(THROTTLE_INTERVAL_MS, () => {
    // null tells the room that this tab does not collect texts.
    const passageCount = isCollecting(useLab.getState())
      ? roundDownCount(countPassages(useOwnTexts.getState()))
      : null
    if (passageCount !== announcedPassageCount) coordinator.updateAbout({ passages: passageCount })
    announcedPassageCount = passageCount
  })
  const saveTexts = throttle(THROTTLE_INTERVAL_MS, () => {
    const { typed, files } = useOwnTexts.getState()
    openItem.save(hasTexts({ typed, files }) ? { typed, files } : null)
  })
  const identifyTexts = throttle(THROTTLE_INTERVAL_MS, () => {
    const { images: passages } = buildOwnTextExamples()
    coordinator.terms.setData(
      'passages',
      passages.length > 0 ? () => listPassageIds(passages) : null,
    )
  })
  useOwnTexts.subscribe(() => {
    identifyTexts()
    announcePassages()
    saveTexts()
  })
  void openItem.restore().then((storedTexts) => {
    if (storedTexts) useOwnTexts.setState((currentTexts) => mergeTexts(storedTexts, currentTexts))
  })
  useLab.subscribe((state, previous) => {
    if (isCollecting(state) !== isCollecting(previous)) announcePassages()
    if (state.room !== previous.room) handleRoomChange(state, previous.room)
  })
  announcePassages()
  handleRoomChange(useLab.getState(), null)
}

const isCollecting = ({ draft }: LabState) => draft.dataset === 'own-texts'

/**
 * Switches this tab to collecting texts when another tab has begun to, and from simulated workers
 * to real tabs when a second tab joins.
 */
function handleRoomChange(state: LabState, previous: ShownRoom | null): void {
  const { locked: isRoomLocked } = state.room
  const collector = findCollectingTab(state.room, isRoomLocked)
  if (
    collector &&
    !(previous && findCollectingTab(previous, isRoomLocked)) &&
    !isCollecting(state) &&
    canFollowOtherTab(state)
  )
    joinCollection(collector.name)
  // A tab that was alone has simulated its workers. Now the other tabs can be the workers.
  else if (
    isCollecting(state) &&
    previous?.tabs.length === 1 &&
    state.room.tabs.length > 1 &&
    !isActive(state.run)
  )
    setSimulated(false)
}

/** Finds another tab that collects texts. In a locked room, only the host is followed. */
const findCollectingTab = ({ tabs }: ShownRoom, isRoomLocked: boolean) =>
  tabs.find(
    ({ self, host, passages: passageCount }) =>
      !self && passageCount !== null && (host || !isRoomLocked),
  )

function joinCollection(collectorName: string): void {
  leaveReplay()
  changeWithUndo(
    useLab,
    { draft: { dataset: 'own-texts' }, simulated: false, view: 'predictions', screen: 'dashboard' },
    ownTextTexts.joined(collectorName),
  )
}
