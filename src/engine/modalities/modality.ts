/*
 * The definition of a modality: a kind of data, such as images, text or tables, with everything
 * that follows from it.
 */

import type { ModelName } from '../models/index.ts'

/** What a model is trained for, which decides its loss and its metrics. */
export type Task = 'classification' | 'regression' | 'language-modeling'

/** The settings that decide the modality of a run. They may not have been checked yet. */
export interface DataChoice {
  dataset?: unknown
  startFrom?: unknown
  table?: unknown
}

/** The words that messages use for the data of a modality. */
export type Nouns = {
  /** one example, such as "row" */
  example: string
  /** several examples, such as "rows" */
  examples: string
  /** Everything that a user has added, such as "tables". */
  data: string
  /** the everyday word on screens for school pupils, such as "pictures" for "images" */
  examplesForPupils: string
}

export type UserSetting = 'classNames' | 'table' | 'imageSize' | 'testImages'

/** Describes how users supply their own data of a modality. */
export interface UserData {
  /** the value of the setting `dataset` */
  dataset: 'own' | 'own-texts' | 'own-table'
  /** The prefix of a path in `--dataset`. */
  pathPrefix: string
  /** A phrase for messages that says what that path names. */
  pathDescription: string
  /**
   * The field that says how much data a tab has, in the presence message by which it describes
   * itself to the other tabs.
   */
  presenceField: 'pictures' | 'passages' | 'table'
  /** The settings that describe such data. */
  settings: readonly UserSetting[]
  /** A phrase for messages: what a tab needs to train, and where the user adds it. */
  requirement: string
  /** whether algorithms that weigh workers do so by the size of their shards */
  weighsByShardSize: boolean
  /**
   * Whether examples usually stay with their owners, instead of being partitioned with a label
   * skew.
   */
  staysWithOwners: boolean
  /**
   * Whether the dashboard shows examples of the data. It shows no texts and no rows, because a page
   * records what it has shown, and that record would outlast a user's removal of the example.
   */
  showsExamples: boolean
}

/**
 * Features that not every modality supports. Each is null where it is supported, and otherwise the
 * reason why not.
 */
type UnsupportedReasons = Record<
  'onnx' | 'labelFlip' | 'featureSkew' | 'backbone' | 'pixelSettings',
  string | null
>

/** Everything that follows from the kind of data. Each modality has a file beside this one. */
export interface ModalityDefinition<Id extends string> {
  id: Id
  title: string
  nouns: Nouns
  /** the models that can learn from it; the first is the default */
  models: readonly ModelName[]
  /**
   * The smallest number of classes that a run can have. For text, each author counts as a class.
   */
  minClasses: number
  getTask(choice: DataChoice): Task
  /**
   * whether a pretrained network (the backbone) turns each example into an embedding before the
   * model sees it
   */
  needsBackbone: boolean
  /**
   * Whether simulated clients can read their examples from disk in their round. Text and embeddings
   * cannot: they are processed as a whole before the first round.
   */
  canStayOnDisk: boolean
  /** whether a run takes long enough to be worth an estimate of its duration */
  isSlow: boolean
  /** whether the length of a run is usually given in epochs, and not in steps */
  countsEpochs: boolean
  /**
   * Whether the dashboard shows the output of each worker's local model, and so needs all these
   * models.
   */
  showsEachModel: boolean
  whyNot: UnsupportedReasons
  userData: UserData
}

/**
 * The smallest number of examples that a worker must have. That many passages of text are about a
 * page.
 */
export const MIN_EXAMPLES = 5
