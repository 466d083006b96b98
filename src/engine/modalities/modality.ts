import type { ModelName } from '../models/index.ts'

/** What a model is trained for, which decides its loss and its metrics. */
export type Task = 'classification' | 'regression' | 'language-modeling'

/** The settings that decide the modality of a run. They may not have been checked yet. */
export interface DataChoice {
  dataset?: unknown
  startFrom?: unknown
  table?: unknown
}

/**
 * What sentences call one example, several, all that somebody brings, and several in everyday
 * words.
 */
export type Nouns = Record<'example' | 'examples' | 'data' | 'forPupils', string>

export type UserSetting = 'classNames' | 'table' | 'pictureSize' | 'testImages'

/** How users bring data of a modality. */
export interface UserData {
  /** the value of the setting `dataset` */
  dataset: 'own' | 'own-texts' | 'own-table'
  /** what stands before a path in --dataset */
  prefix: string
  /** what that path is */
  place: string
  /** the field in which a tab tells its room what it has */
  brought: 'pictures' | 'passages' | 'table'
  /** which of these settings apply to it */
  settings: readonly UserSetting[]
  /** what a tab needs to train, and where it is added */
  needed: string
  /** whether runs have secure aggregation unless somebody chooses otherwise */
  isSecureByDefault: boolean
  /** whether algorithms that weigh workers do so by the size of their shards */
  isWeighted: boolean
  /**
   * whether its examples usually stay with their owners, instead of being dealt with a label skew
   */
  staysWithOwners: boolean
  /**
   * Whether the dashboard shows examples. Pages record what they show, and a text or a row that
   * somebody has removed must not live on there.
   */
  isShown: boolean
}

/** What not every modality has. Each is null where it works, and otherwise says why it does not. */
export type Limits = Record<
  'onnx' | 'labelFlip' | 'featureSkew' | 'backbone' | 'pixelSettings',
  string | null
>

/** Everything that follows from the kind of data. Each modality has a file beside this one. */
export interface ModalityOf<Id extends string> {
  id: Id
  title: string
  nouns: Nouns
  /** the models that can learn from it; the first is the default */
  models: readonly ModelName[]
  /** the fewest classes of a run; those of a text are its authors */
  minClasses: number
  taskOf(choice: DataChoice): Task
  /** whether the pretrained backbone sees every example before the model does */
  needsBackbone: boolean
  /**
   * whether clients can read their examples when their round comes; the characters of texts are
   * counted, and embeddings computed, before the first
   */
  canStayOnDisk: boolean
  /** whether a run takes long enough to be worth an estimate of its duration */
  isSlow: boolean
  /** whether its length is usually counted in epochs */
  countsEpochs: boolean
  /** whether a page shows what each worker's local model makes, and so needs all of them */
  showsEachModel: boolean
  whyNot: Limits
  user: UserData
}

/** The fewest examples that a worker must bring. Of text, that is about a page. */
export const MIN_EXAMPLES = 5
