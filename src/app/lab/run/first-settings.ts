import { cifarFormats, modalityOf, modelsFor, type RunConfig } from '../../../engine/index.ts'
import { changed, type Draft, draftOf, recipeIn, recipes, withRecipe } from '../../../form/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { tabStorage } from '../../base/storage.ts'
import { leaveReplay } from '../past-runs/replay.ts'
import { canReachOthers } from '../room/room-on-screen.ts'
import { useLab } from '../store.ts'
import { writeUrl } from '../url-state.ts'

/*
 * What Start uses until somebody chooses something else. A field that is not in the form's draft has the default of its setting (`engine/settings`).
 * This file has everything that the page puts into the draft by itself: simulated workers or the last run while a tab is alone, and the settings
 * that come with a data set.
 */

/** Enough workers to see gossip. */
const WORKERS = '6'
/** In the storage of this tab: the settings that the greeting has put into the address. If that is reloaded, the page greets again. */
const GREETED_KEY = 'tabswarm-greeted'

/** The form's settings while nobody has chosen any. */
let greeting: Draft = { workers: WORKERS }
let hasGreeted = false

export const isGreeting = (draft: Draft): boolean => draft === greeting

/** Whether the settings in an address are none, or those that this page has put there itself. */
export const areUnchosen = (search: string): boolean => search === '' || search === tabStorage.getItem(GREETED_KEY)

/** Begins with the settings of an earlier run. */
export function greetWith(config: RunConfig): void {
  const { workers = WORKERS, ...draft } = draftOf(config)
  greeting = { ...draft, workers: config.workers > 1 ? workers : WORKERS }
}

/**
 * Makes Start train simulated workers. When another tab of this browser comes, Start uses the tabs again, unless somebody has chosen how many to
 * simulate. A stranger's tab has that effect only while the form is untouched.
 */
export function simulateWhileAlone(): void {
  hasGreeted = true
  useLab.setState({ simulated: true, draft: greeting })
  const written = writeUrl(new URL(location.href), { draft: greeting, simulated: true, lesson: null, room: '', secret: '' })
  tabStorage.setItem(GREETED_KEY, written.search)
  stopWaiting()
  stopWaiting = useLab.subscribe(({ simulated, draft, lesson, room, run }) => {
    if (!simulated || lesson || draft.workers !== greeting.workers) return stopWaiting()
    const hasCompany = room.tabs.some(({ self, browser }) => !self && (browser === 'this' || (isGreeting(draft) && !isOwnRun(run))))
    if (!hasCompany || isActive(run)) return
    stopWaiting()
    const { workers: _, ...others } = draft
    useLab.setState({ simulated: false, draft: others })
  })
}

let stopWaiting = () => {}

const isOwnRun = (run: ShownRun | null) => run !== null && run.phase !== 'replay'

/** Puts the settings into the form with which this page began, if its address asked for nothing else. */
export function restoreDefaults(): void {
  if (hasGreeted && useLab.getState().room.tabs.length <= 1) simulateWhileAlone()
  else useLab.setState({ draft: {}, simulated: !canReachOthers })
}

/**
 * Settings with which a small model of text learns words within two minutes on two cores. The defaults are for images: with them, it would learn
 * next to nothing.
 */
const forText: Draft = {
  testImages: '43',
  // One bit for each number of the model, every ten steps: here a model learns as much as with whole numbers.
  'algorithm.id': 'sparse-loco',
  'algorithm.localSteps': '10',
  'compressor.id': 'sign',
  'optimizer.id': 'adamw',
  'optimizer.beta2': '0.99',
  learningRate: '0.004',
  warmupSteps: '100',
  batchSize: '16',
  steps: '600',
  // Evaluations fall into rounds, where each worker's own model writes differently.
  evaluateEvery: '60',
  evaluateBetweenRounds: false,
  evaluateAveraged: 'always',
}

export const textSettings: Draft = { ...forText, dataset: 'speeches', partition: 'owners', trainImages: '20900' }
/** People bring less text than presidents, and a model soon knows that by heart. */
export const ownTextSettings: Draft = { ...forText, dataset: 'own-texts', steps: '300' }

/** Prepares a run that learns from text, with simulated workers if this tab is alone. */
export function prepareWriting(from: 'speeches' | 'own-texts'): void {
  leaveReplay()
  // Four workers learn words within two minutes on two cores. With more than two, one person would have to bring a lot of text.
  const draft = from === 'speeches' ? { ...textSettings, workers: '4' } : { ...ownTextSettings, workers: '2' }
  useLab.setState(({ simulated, room }) => ({ draft, simulated: simulated || room.tabs.length <= 1, view: 'predictions' }))
}

/** Defaults are for the built-in shapes. These are the settings that come and go with another data set, and fit the draft's protection. */
function settingsFor(dataset: string | boolean | undefined, draft: Draft): Draft {
  const protection = String(draft['privacy.id'] ?? 'none')
  // The fast CNN learns CIFAR best in a minute. Its BatchNorm mixes the images of a batch, which noise cannot hide.
  if (typeof dataset === 'string' && Object.hasOwn(cifarFormats, dataset))
    return protection.includes('noise') || modalityOf(draft).needsBackbone ? {} : { model: recipes.fast.model }
  const settings = [textSettings, ownTextSettings].find((settings) => settings.dataset === dataset)
  if (!settings) return {}
  const { partition, 'compressor.id': compressor, ...others } = settings
  return {
    ...others,
    // Noise needs shards of the same size.
    ...(partition !== undefined && !protection.includes('noise') && { partition }),
    // Masks hide whole numbers, which DiLoCo sends.
    ...(protection.includes('masks') ? { 'algorithm.id': 'diloco', 'algorithm.localSteps': '25' } : { 'compressor.id': compressor }),
  }
}

/** Returns the draft with another value in a field. A model brings its recipe, and the settings for a data set come and go with it. */
export function withField(draft: Draft, path: string, value: string | boolean): Draft {
  if (value === draft[path]) return draft
  const leavesFast = ['model', 'dataset'].includes(path) && recipeIn(draft) === 'fast'
  const next = changed(leavesFast ? { ...withRecipe(draft, 'usual'), model: draft.model } : draft, path, value)
  if (path !== 'dataset') return next
  const needsImages = recipeIn(draft) === 'photos' || recipeIn(draft) === 'slow-network'
  if (needsImages && modalityOf({ dataset: value }).whyNot.backbone) return withField(withRecipe(draft, 'usual'), path, value)
  const before = settingsFor(draft.dataset, draft)
  const kept = Object.fromEntries(Object.entries(next).filter(([name, typed]) => name === 'dataset' || typed !== before[name]))
  // A model that somebody has chosen stays.
  const isChosen = kept.model !== undefined && kept.model !== modelsFor(kept)[0]
  return { ...kept, ...settingsFor(value, draft), ...(isChosen && { model: kept.model }) }
}
