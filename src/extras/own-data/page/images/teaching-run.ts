import type { LabState } from '../../../../app/api/lab.ts'
import {
  countEpochExamples,
  MIN_EXAMPLES,
  pickLoraSettings,
  type RunConfig,
  type RunConfigInput,
  type TrainedModel,
  toOwnImageSettings,
} from '../../../../engine/index.ts'
import { friendsIn, type Person } from './friends.ts'
import { teachTexts as words } from './texts.ts'

/** Fewest pictures of a class from which a model learns it well. */
const ENOUGH = 10
/** Longest time that a room waits for its slowest tab to learn from large pictures. */
const MAX_SECONDS = 60
const BATCH_SIZE = 16

/**
 * The settings of a run that teaches a model. With three tabs that had 24 pictures each, nearly all
 * of one class, the model recognized 115 of 126 new pictures of apples, bicycles and sunflowers
 * (CIFAR-100), even from scratch. One tab alone reached 83. Training takes seconds on one core.
 */
export const teachingRun = (
  classNames: string[],
  workers: number,
  count: number,
  pictureSize: RunConfig['pictureSize'] = 32,
): RunConfigInput => ({
  model: 'cnn-tiny',
  batchSize: BATCH_SIZE,
  steps: 200,
  dataset: 'own',
  classNames,
  pictureSize,
  algorithm: { id: 'pr-sgd-m', localSteps: 5 },
  trainImages: countEpochExamples(count, workers, BATCH_SIZE),
  schedule: 'cosine',
  evaluateEvery: 50,
  evaluateAveraged: 'always',
})

/**
 * The same behind the backbone. Pictures are large for tabs that have to look at theirs when the
 * run begins.
 */
export const photoRun = (classNames: string[], workers: number, count: number): RunConfigInput => ({
  ...teachingRun(classNames, workers, count, 64),
  startFrom: 'photos',
  model: 'logistic',
})

/**
 * Fine-tuning sees each picture so often, and so many in all at most. A core needs a tenth of a
 * second for one.
 */
const [FINE_TUNING_EPOCHS, MAX_FINE_TUNED] = [3, 6_000]

/** The same with adapters in the backbone. */
export function fineTuningRun(
  classNames: string[],
  workers: number,
  count: number,
): RunConfigInput {
  const { schedule: _, ...common } = teachingRun(classNames, workers, count, 64)
  const steps = Math.max(
    40,
    Math.ceil(Math.min(FINE_TUNING_EPOCHS * count, MAX_FINE_TUNED) / (workers * BATCH_SIZE)),
  )
  return {
    ...common,
    model: 'dinov2-small',
    algorithm: { id: 'fedavg', localSteps: 1 },
    optimizer: { id: 'adam' },
    steps,
    evaluateEvery: 0,
  }
}

/**
 * With fewer pictures, or if a linear probe makes fewer mistakes on the held-out ones, there is
 * probably little to gain. Both limits are rules of thumb.
 */
const [MIN_FINE_TUNED, GOOD_ENOUGH] = [500, 0.95]

export const isWorthFineTuning = (count: number, probeAccuracy: number): boolean =>
  count >= MIN_FINE_TUNED && probeAccuracy < GOOD_ENOUGH

/** Whether the room's next run can start from the backbone. */
export interface PhotoAdvice {
  /** the other tabs that stand in the way */
  lacking: string[]
  /**
   * the other tabs that would train, and are still getting the network or showing it their pictures
   */
  busy: string[]
}

export function photoAdviceOn({ tabs }: LabState['room']): PhotoAdvice {
  const others = tabs.filter(({ self }) => !self)
  const namesOf = (some: typeof tabs) => some.map(({ name }) => name)
  return {
    // Tabs of older releases say nothing, and could not even watch.
    lacking: namesOf(
      others.filter((tab) => tab.photos === undefined || (learns(tab) && tab.photos === 'missing')),
    ),
    busy: namesOf(others.filter((tab) => learns(tab) && tab.photos === 'busy')),
  }
}

export interface TeachingAdvice {
  /** number of tabs and simulated friends that would train */
  workers: number
  /** why training cannot start yet; null if it can */
  missing: string | null
  /** what would make the model better */
  hints: string[]
}

const total = (pictures: { count: number }[]) => pictures.reduce((sum, { count }) => sum + count, 0)

const learns = ({ pictures, busy, sitsOut }: Person) =>
  total(pictures) >= MIN_EXAMPLES && !busy && !sitsOut

/** Who would train: the tabs with enough pictures, and simulated friends. */
const learners = (room: LabState['room']): Person[] =>
  [...room.tabs, ...friendsIn(room)].filter(learns)

/** How many pictures they have. */
export const picturesIn = (room: LabState['room']): number =>
  total(learners(room).flatMap(({ pictures }) => pictures))

/**
 * Decides from how many pixels of each picture the room learns, and says so. All tabs must learn
 * from the same, so the slowest decides whether they can look closely.
 */
export function pictureSizeIn(
  room: LabState['room'],
  closely: boolean,
): { size: RunConfig['pictureSize']; text: string } {
  if (!closely) return { size: 32, text: words.usualSize }
  const slowest = learners(room).reduce(
    (slowest, { name, self, largePicturesSeconds: seconds }) =>
      seconds && seconds > slowest.seconds ? { name, self, seconds } : slowest,
    { name: '', self: false, seconds: 0 },
  )
  return slowest.seconds > MAX_SECONDS
    ? { size: 32, text: words.tooSlow(slowest.self ? null : slowest.name, slowest.seconds) }
    : { size: 64, text: words.closeSize(slowest.seconds) }
}

/** Judges the room's pictures by their numbers. */
export function adviceOn(room: LabState['room']): TeachingAdvice {
  const { classes, tabs } = room
  const training = learners(room)
  const counts = classes.map(({ key, name }) => ({
    name,
    count: total(training.flatMap(({ pictures }) => pictures.filter((own) => own.key === key))),
  }))
  const without = classes.filter((_, i) => counts[i].count === 0)
  const areBegun = without.every(({ key }) =>
    tabs.some(({ pictures }) => pictures.some((own) => own.key === key && own.count > 0)),
  )
  const names = without.map(({ name }) => name)
  const few = counts.filter(({ count }) => count > 0 && count < ENOUGH)
  const self = tabs.find((tab) => tab.self)
  const own = total(self?.pictures ?? [])
  return {
    workers: training.length,
    missing:
      classes.length < 2
        ? words.oneClass
        : without.length === 0
          ? null
          : areBegun
            ? words.tooFew(names, MIN_EXAMPLES)
            : words.without(names),
    hints: [
      ...few.map(({ name, count }) => words.few(name, count, ENOUGH)),
      ...(tabs.length > 1 && own < MIN_EXAMPLES ? [words.watch(MIN_EXAMPLES)] : []),
    ],
  }
}

/**
 * How a room learns: from pixels, from the backbone's embeddings, or by fine-tuning the backbone.
 */
export type Way =
  | { from: 'pixels'; size: RunConfig['pictureSize'] }
  | { from: 'embeddings' }
  | { from: 'fine-tuning' }

/**
 * The settings of the room's next run.
 * @param opened a model from a file, which goes on with its own layers, and with images of the size
 * that it knows
 */
export function nextRunIn(room: LabState['room'], way: Way, opened?: TrainedModel): RunConfigInput {
  const about = [
    room.classes.map(({ name }) => name),
    learners(room).length,
    picturesIn(room),
  ] as const
  const config =
    way.from === 'pixels'
      ? teachingRun(...about, way.size)
      : way.from === 'embeddings'
        ? photoRun(...about)
        : fineTuningRun(...about)
  const [, workers] = about
  return opened
    ? {
        startFrom: 'scratch',
        ...config,
        model: opened.model,
        layers: opened.layers,
        ...pickLoraSettings(opened),
        ...(!opened.kind && toOwnImageSettings(opened)),
        workers,
      }
    : { ...config, workers }
}
