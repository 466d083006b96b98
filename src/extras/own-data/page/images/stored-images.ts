/* Stores this tab's images, with their classes and the models of “Teach it together”. */

import { isActive, isOwnTabHost, type ShownRoom } from '../../../../app/api/base.ts'
import {
  addToLog,
  leaveStartPage,
  showScreen,
  useLab,
  waitForState,
} from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { getErrorMessage, logIgnored } from '../../../../engine/index.ts'
import { DEFAULT_ROOM } from '../../../../p2p/index.ts'
import { nameClass, type TaughtClass } from '../../room/taught-classes.ts'
import { OpenItem } from '../stored/open-item.ts'
import { getBackboneStatus } from './background-embedding.ts'
import { embeddingByImage, useBackbone } from './embeddings.ts'
import { type ImageUses, noteTrainedModel, usesByImage } from './learned-images.ts'
import {
  givenTestImages,
  listOwnImageBytes,
  ownerByImage,
  replaceOwnImages,
  restoreOwnImages,
  useOwnImages,
} from './own-images.ts'
import {
  deserializeTaughtModels,
  receiveImageModel,
  type StoredModels,
  serializeTaughtModels,
  useTaughtModels,
} from './taught-models.ts'
import { teachTexts } from './texts.ts'

interface StoredImages {
  /** the room that has the classes */
  room: string
  classes: readonly TaughtClass[]
  /** `row` is the image's embedding, and absent until that has been computed */
  pictures: readonly {
    key: string
    bytes: Uint8Array
    row?: Uint8Array
    owner?: string
    isTest?: boolean
    uses?: ImageUses
  }[]
  /** undefined before the first model */
  models?: StoredModels
}

/** Storing rewrites all images, so it pauses while changes come faster than this. */
const SAVE_DELAY_MS = 400

/** Restores what this tab had before a reload, and stores every change from then on. */
export async function persistImages(tab: Tab): Promise<void> {
  /** the item as it was opened, which may have classes and models that the page does not show */
  let opened: StoredImages | undefined
  const clear = () => {
    opened = undefined
    useTaughtModels.setState({ models: null, openedModel: null })
    replaceOwnImages([])
  }
  const openItem = new OpenItem<StoredImages>('images', tab, {
    name: ({ classes, pictures }) =>
      teachTexts.storedName(
        pictures.length,
        classes.map(({ name }) => name),
      ),
    async show(stored) {
      opened = stored
      // Each change is saved at once, so the images are replaced in a single one.
      useTaughtModels.setState({ models: null, openedModel: null })
      replaceOwnImages(restoreDetails(stored))
      restoreModels(stored)
      showScreen('teach')
      await addMissingClasses(tab, stored)
    },
    clear,
  })

  opened = await openItem.restore()
  if (opened) restoreAfterReload(tab, opened)

  const save = () => openItem.save(collectImages(opened))
  let saveTimer: ReturnType<typeof setTimeout> | undefined
  const saveSoon = () => {
    // A single drawing is stored at once.
    if (saveTimer === undefined) save()
    clearTimeout(saveTimer)
    saveTimer = setTimeout(() => {
      saveTimer = undefined
      save()
    }, SAVE_DELAY_MS)
  }
  useOwnImages.subscribe(saveSoon)
  useBackbone.subscribe((current, previous) => {
    if (getBackboneStatus(current) !== getBackboneStatus(previous)) saveSoon()
  })
  // Every evaluation of a run brings new models. Only the final ones are stored.
  useTaughtModels.subscribe(({ models }, previous) => {
    if (models && models !== previous.models && !isActive(useLab.getState().run)) save()
  })
  useLab.subscribe(({ run, room }, previous) => {
    const wasTraining = previous.run?.config.dataset === 'own' && isActive(previous.run)
    if (wasTraining && !isActive(run)) {
      const weights = useTaughtModels.getState().models?.together.weights
      noteTrainedModel(weights, listOwnImageBytes())
      save()
    }
    if (room.classes === previous.room.classes) return
    // A class that the room has had is gone if the room removes it.
    opened &&= { ...opened, classes: listMissingClasses(opened, previous.room) }
    saveSoon()
  })
  saveSoon()
}

/** Returns what this tab has to store, or null if that is nothing. */
function collectImages(opened: StoredImages | undefined): StoredImages | null {
  const { room } = useLab.getState()
  const { models: shownModels } = useTaughtModels.getState()
  const pictures = useOwnImages.getState().pictures.map(({ key, bytes }) => ({
    key,
    bytes,
    row: embeddingByImage.get(bytes),
    owner: ownerByImage.get(bytes),
    isTest: givenTestImages.has(bytes),
    uses: usesByImage.get(bytes),
  }))
  const models = shownModels ? serializeTaughtModels(shownModels) : opened?.models
  // Only the host has to bring back classes that have no images yet.
  const hasOwnClasses = room.classes.length > 0 && isOwnTabHost(room)
  if (pictures.length === 0 && !hasOwnClasses && !opened?.classes.length && !models) return null
  if (!opened) return { room: room.name, classes: room.classes, pictures, models }
  // In a room that lacks their classes, the images keep those that they came with.
  const classes = [...room.classes, ...listMissingClasses(opened, room)]
  return { room: room.classes.length > 0 ? room.name : opened.room, classes, pictures, models }
}

const listMissingClasses = ({ classes }: StoredImages, room: ShownRoom) =>
  classes.filter(({ key }) => room.classes.every((other) => other.key !== key))

/** In another room, the tab gets only its images back. They show if that has classes for them. */
function restoreAfterReload(tab: Tab, stored: StoredImages): void {
  restoreOwnImages(restoreDetails(stored))
  if (!isFromRoom(stored, useLab.getState().room)) return
  restoreModels(stored)
  // A user who has never trained would otherwise see the start page instead of the images.
  if (stored.classes.length > 0) leaveStartPage()
  // The classes of a room are lost when its only tab is reloaded.
  waitForState(({ room }) => room.phase === 'open')
    .then(() => {
      const { classes, tabs } = useLab.getState().room
      if (classes.length === 0 && tabs.length === 1) return addMissingClasses(tab, stored)
    })
    .catch(logIgnored('data', 'restoring the classes'))
}

/** Earlier releases put every browser into DEFAULT_ROOM, whose place the home room has taken. */
const isFromRoom = (stored: StoredImages, { name, isHome }: ShownRoom) =>
  stored.room === name || (isHome && stored.room === DEFAULT_ROOM)

/** Returns the images, after noting what else is known of each. */
function restoreDetails({ pictures }: StoredImages) {
  for (const { bytes, row: embedding, owner, isTest, uses } of pictures) {
    if (embedding) embeddingByImage.set(bytes, embedding)
    if (owner) ownerByImage.set(bytes, owner)
    if (isTest) givenTestImages.add(bytes)
    if (uses) usesByImage.set(bytes, uses)
  }
  return pictures
}

/** @throws RunRefused */
async function addMissingClasses({ coordinator }: Tab, stored: StoredImages): Promise<void> {
  const missingClasses = listMissingClasses(stored, useLab.getState().room)
  await Promise.all(missingClasses.map(({ key, name }) => nameClass(coordinator, key, name)))
}

/** Shows the stored models, unless the page has a newer one or cannot read them any more. */
function restoreModels({ models: storedModels }: StoredImages): void {
  if (!storedModels) return
  try {
    const newerModels = useTaughtModels.getState().models
    useTaughtModels.setState({ models: deserializeTaughtModels(storedModels) })
    if (newerModels) receiveImageModel(newerModels.together)
  } catch (error) {
    addToLog('info', teachTexts.modelLost(getErrorMessage(error)))
  }
}
