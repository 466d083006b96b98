/*
 * Chooses the settings of a run on the screen "Teach it together", and checks whether the room has
 * enough images to start one. A participant is a tab, or a simulated worker ("friend").
 */

import type { ShownTab } from '../../../../app/api/base.ts'
import type { LabState } from '../../../../app/api/lab.ts'
import { readTerms } from '../../../../cluster/index.ts'
import {
  MIN_EXAMPLES,
  pickLoraSettings,
  type RunConfig,
  type RunConfigInput,
  type TrainedModel,
  toOwnImageSettings,
} from '../../../../engine/index.ts'
import { hidesClasses } from '../../room/taught-classes.ts'
import { listSimulatedFriends, type Participant } from './friends.ts'
import {
  buildFineTuningSettings,
  buildImportedSettings,
  buildLinearProbeSettings,
  buildScratchSettings,
} from './teaching-settings.ts'
import { teachTexts } from './texts.ts'

/** With fewer images of a class, the user is advised to add more. */
const RECOMMENDED_IMAGES_PER_CLASS = 10
/** Large images are used only if the slowest tab would train on them within this time. */
const MAX_TRAINING_SECONDS = 60
/** With differential privacy, every pass over the images needs more noise, so short runs learn more. */
const DP_STEPS = 20

/**
 * With fewer images, or if the linear probe has reached this accuracy, fine-tuning probably gains
 * little. Both limits are rules of thumb.
 */
const MIN_IMAGES_FOR_FINE_TUNING = 500
const GOOD_PROBE_ACCURACY = 0.95

export const isWorthFineTuning = (imageCount: number, probeAccuracy: number): boolean =>
  imageCount >= MIN_IMAGES_FOR_FINE_TUNING && probeAccuracy < GOOD_PROBE_ACCURACY

/** Whether the room's next run can start from the backbone. */
export interface BackboneReadiness {
  /** the names of the other tabs that cannot use the backbone */
  tabsWithoutBackbone: string[]
  /**
   * the names of the other tabs that would train, and are still downloading the backbone or
   * embedding
   */
  busyTabs: string[]
}

export function checkBackboneReadiness({ tabs }: LabState['room']): BackboneReadiness {
  const otherTrainingTabs = tabs.filter((tab) => !tab.self && wouldTrain(tab))
  const listNames = (status: ShownTab['backbone']) =>
    otherTrainingTabs.filter(({ backbone }) => backbone === status).map(({ name }) => name)
  return { tabsWithoutBackbone: listNames('missing'), busyTabs: listNames('busy') }
}

export interface TeachingAdvice {
  /** number of tabs and simulated friends that would train */
  workers: number
  /** why training cannot start yet; null if it can */
  blocker: string | null
  /** what would make the model better */
  hints: string[]
}

const sumCounts = (pictures: { count: number }[]) =>
  pictures.reduce((sum, { count }) => sum + count, 0)

const wouldTrain = ({ pictures, busy, sitsOut }: Participant) =>
  sumCounts(pictures) >= MIN_EXAMPLES && !busy && !sitsOut

/**
 * Returns the participants that would train: the tabs with enough images, and simulated friends.
 */
const listTrainers = (room: LabState['room']): Participant[] =>
  [...room.tabs, ...listSimulatedFriends(room)].filter(wouldTrain)

export const countTrainingImages = (room: LabState['room']): number =>
  sumCounts(listTrainers(room).flatMap(({ pictures }) => pictures))

/**
 * Chooses the image size, and returns it with an explanation. All tabs must use the same size, so
 * the slowest decides whether the larger one is possible.
 */
export function chooseImageSize(
  room: LabState['room'],
  wantsLargeImages: boolean,
): { size: RunConfig['imageSize']; text: string } {
  if (!wantsLargeImages) return { size: 32, text: teachTexts.smallImagesHint }
  const slowest = listTrainers(room).reduce(
    (slowest, { name, self: isSelf, largePicturesSeconds: seconds }) =>
      seconds && seconds > slowest.seconds ? { name, isSelf, seconds } : slowest,
    { name: '', isSelf: false, seconds: 0 },
  )
  return slowest.seconds > MAX_TRAINING_SECONDS
    ? { size: 32, text: teachTexts.tooSlow(slowest.isSelf ? null : slowest.name, slowest.seconds) }
    : { size: 64, text: teachTexts.largeImagesHint(slowest.seconds) }
}

/** Checks whether the room has enough images of each class. */
export function checkTeachingReadiness(room: LabState['room']): TeachingAdvice {
  const { classes, tabs } = room
  const trainers = listTrainers(room)
  const counts = classes.map(({ key, name }) => ({
    name,
    count: sumCounts(
      trainers.flatMap(({ pictures }) => pictures.filter((classCount) => classCount.key === key)),
    ),
  }))
  // A tab of another device may have images of any class.
  const areCountsKnown = !trainers.some(({ pictures }) => hidesClasses(pictures))
  const emptyClasses = classes.filter((_, i) => areCountsKnown && counts[i].count === 0)
  // Whether these classes do have images, but only in tabs that would not train.
  const haveUnusedImages = emptyClasses.every(({ key }) =>
    tabs.some(({ pictures }) =>
      pictures.some((classCount) => classCount.key === key && classCount.count > 0),
    ),
  )
  const emptyClassNames = emptyClasses.map(({ name }) => name)
  const smallClasses = counts.filter(
    ({ count }) => areCountsKnown && count > 0 && count < RECOMMENDED_IMAGES_PER_CLASS,
  )
  const ownTab = tabs.find((tab) => tab.self)
  const ownCount = sumCounts(ownTab?.pictures ?? [])
  let blocker: string | null = null
  if (classes.length < 2) blocker = teachTexts.oneClass
  else if (emptyClasses.length > 0)
    blocker = haveUnusedImages
      ? teachTexts.tabsHaveTooFew(emptyClassNames, MIN_EXAMPLES)
      : teachTexts.classesWithoutPictures(emptyClassNames)
  return {
    workers: trainers.length,
    blocker,
    hints: [
      ...smallClasses.map(({ name, count }) =>
        teachTexts.smallClassHint(name, count, RECOMMENDED_IMAGES_PER_CLASS),
      ),
      ...(tabs.length > 1 && ownCount < MIN_EXAMPLES
        ? [teachTexts.onlyWatching(MIN_EXAMPLES)]
        : []),
    ],
  }
}

/**
 * How a room learns: from pixels, from the backbone's embeddings, by fine-tuning the backbone, or
 * from an imported network, whose layer graph is `layers`.
 */
export type TrainingMode =
  | { from: 'pixels'; size: RunConfig['imageSize'] }
  | { from: 'embeddings' }
  | { from: 'fine-tuning' }
  | { from: 'imported'; layers: string }

/**
 * Returns the settings of the room's next run.
 * @param openedModel a model from a file to continue from, which keeps its layers and its image
 * size
 */
export function buildNextRunSettings(
  room: LabState['room'],
  mode: TrainingMode,
  openedModel?: TrainedModel,
): RunConfigInput {
  const classNames = room.classes.map(({ name }) => name)
  const workerCount = listTrainers(room).length
  const imageCount = countTrainingImages(room)
  let config: RunConfigInput
  if (mode.from === 'pixels')
    config = buildScratchSettings(classNames, workerCount, imageCount, mode.size)
  else if (mode.from === 'embeddings')
    config = buildLinearProbeSettings(classNames, workerCount, imageCount)
  else if (mode.from === 'imported')
    config = buildImportedSettings(classNames, workerCount, imageCount, mode.layers)
  else config = buildFineTuningSettings(classNames, workerCount, imageCount)
  const needsNoise = room.tabs.some(
    (tab) => wouldTrain(tab) && readTerms(tab, 'pictures').differentialPrivacy,
  )
  if (needsNoise && mode.from !== 'fine-tuning') config = { ...config, steps: DP_STEPS }
  return openedModel
    ? {
        startFrom: 'scratch',
        ...config,
        model: openedModel.model,
        layers: openedModel.layers,
        ...pickLoraSettings(openedModel),
        /** A model without a `kind` is one of images. */
        ...(!openedModel.kind && toOwnImageSettings(openedModel)),
        workers: workerCount,
      }
    : { ...config, workers: workerCount }
}
