/*
 * Everything that `import … from 'tabswarm'` gives, in Node and in browsers. It is a promise to
 * users: what works with it works in every later release. docs/guides/library.md has examples. It
 * is part of the package as it is, and must compile with TypeScript 5.0.
 */

import type { MetricEvent } from './result-types.d.ts'
import type { SchemaSettings } from './schema-settings.d.ts'

/**
 * Trains simulated workers on all cores, with the same numbers as `lab simulate` and as real tabs.
 */
export function simulate(
  settings?: Settings,
  options?: EvaluationOptions & {
    /** one for each worker, or one that is divided among them */
    data?: Data | TextData | readonly Data[] | readonly TextData[]
    /**
     * only in a page: address of the lab that serves the data sets. Default: the lab from which the
     * library was loaded
     */
    lab?: string | URL
    signal?: AbortSignal
  },
): Promise<Model & RunRecord> & AsyncIterable<RunEvent>

/** Options of `simulate`, and of `train` in `tabswarm/playwright`. */
export interface EvaluationOptions {
  /** only in Node: the run gets a folder in this one, as with `--out` of `lab run` */
  out?: string
  /**
   * Called at each evaluation after step 0, while all workers wait. The numbers that it returns
   * become metrics of the run.
   */
  onEvaluation?(evaluation: {
    step: number
    /** those that still train */
    workers: WorkerTensors[]
    /** of the trained tensors, by name */
    shapes: Record<string, number[]>
    // biome-ignore lint/suspicious/noConfusingVoidType: a hook need not return anything
  }): Record<string, number> | void | Promise<Record<string, number> | void>
  /** Gets each of `rows` as soon as it is complete. */
  onRow?(row: EvaluationRow): void
}

export interface WorkerTensors {
  rank: number
  /** its local model without frozen tensors, by the names in model.safetensors */
  tensors: Record<string, Float32Array>
  /** what its algorithm or rule keeps between rounds, such as `m`, each split like `tensors` */
  vectors: Record<string, Record<string, Float32Array>>
}

/**
 * An evaluation of all workers, with the numbers from `onEvaluation`. What was not measured is
 * absent. For a regression, an accuracy is R².
 */
export type EvaluationRow = Record<string, number> & {
  step: number
  epoch: number
  /** how many took part */
  workers: number
  /** of the averaged model on the test set */
  accuracy?: number
  loss?: number
  /** of the local models */
  meanAccuracy?: number
  worstAccuracy?: number
  meanLoss?: number
  personalizedAccuracy?: number
  consensusDistance?: number
  trackerError?: number
  /** the mean since the last evaluation */
  trainingLoss?: number
  /** in bytes */
  uploadPerWorker: number
  seconds: number
}

export interface RunRecord {
  /** one for each evaluation, by ascending step */
  readonly rows: EvaluationRow[]
  /** with `out`: the run's folder */
  readonly folder?: string
}

/**
 * Enters a room as one of its tabs, and founds it if nobody is there. From then on, this tab trains
 * in the room's runs.
 * @param room a link from “Copy link”, or the code or name of a room
 */
export function join(
  room: string | URL,
  options?: {
    /** stays in this tab */
    data?: Data | TextData
    /** what a run must offer, or `data` stays out of it, whoever starts it */
    terms?: {
      /** Other devices get only masked sums over three devices or more. Default: true */
      secureAggregation?: boolean
      /** Default: whether `maxEpsilon` is given */
      differentialPrivacy?: boolean
      /** for all runs on this data with other devices, also before a restart, from 0.1 to 100. Default: 4 */
      maxEpsilon?: number
    }
    name?: string
    /**
     * address of the lab whose code this is. In a page, the default is the lab from which the
     * library was loaded
     */
    lab?: string | URL
    /** ends the wait for the room */
    signal?: AbortSignal
  },
): Promise<Room>

/** Reads a model from the bytes of a safetensors file of the lab. */
export function loadModel(file: Uint8Array | ArrayBuffer): Model

/** Wrong settings or data. Its message has a line for each issue. */
export class ConfigError extends Error {
  readonly issues: { field: string; message: string }[]
}

/**
 * Every setting of a run, with exactly its values. `{ … } satisfies StrictSettings` makes the
 * compiler refuse a misspelled name or value.
 */
export interface StrictSettings extends Omit<SchemaSettings, 'model'> {
  /**
   * the name of a network, layers of your own, or the bytes of a PyTorch model's ONNX file.
   * resnet20-bn, vit and their relatives bring tuned hyperparameters for what you leave out
   */
  model?: NonNullable<SchemaSettings['model']> | readonly Layer[] | Uint8Array | ArrayBuffer
  /**
   * for an ONNX file: how its input is normalized: dataset (the default), imagenet, none, or
   * MEAN/STD such as 0.5/0.5
   */
  normalization?: string
  /** the version of stored settings, such as those of a config.json */
  version?: number
}

/**
 * The settings of a run: the flags of `lab simulate` in camel case. Editors complete all names and
 * values, and the run checks them when it starts.
 */
export interface Settings
  extends Pick<StrictSettings, Exact>,
    Widened<Pick<StrictSettings, Named>, AnyName>,
    Widened<Pick<StrictSettings, WithId>, AnyName | { id: AnyName; [setting: string]: unknown }>,
    Widened<Omit<StrictSettings, Exact | Named | WithId>, NonNullable<unknown> | null | undefined> {
  [setting: string]: unknown
}

// `Settings` accepts all that it did in 0.1.0, which checked only these.
type Exact =
  'workers' | 'alpha' | 'rule' | 'steps' | 'batchSize' | 'learningRate' | 'evaluateEvery' | 'seed'
type Named = 'dataset' | 'model' | 'topology'
type WithId = 'algorithm' | 'compressor'
type Widened<Some, Also> = { [Name in keyof Some]: Some[Name] | Also }
/** Unlike `string`, this does not hide the known names from editors. */
type AnyName = string & {}

/**
 * A layer of a network. It takes the layer before it, unless `from` names another. The lab adds the
 * last one, which gives the classes.
 */
export type Layer = { name?: string; from?: string } & (
  | { op: 'conv'; out: number; kernel?: number; stride?: number }
  | { op: 'dense'; out: number }
  | { op: 'group-norm'; groups: number }
  | { op: 'max-pool'; size?: number }
  | { op: 'dropout'; rate: number }
  | { op: 'add'; with: string }
  | { op: 'batch-norm' | 'relu' | 'gelu' | 'mean-pool' }
)

/**
 * An image, with 3 or 4 bytes for each pixel like ImageData; or a row of a table, as numbers or as
 * cells by the name of their column. A cell is a number, bigint, string, boolean or Date. Null and
 * NaN are missing cells.
 */
export type Input =
  | { width: number; height: number; data: Uint8Array | Uint8ClampedArray }
  | ArrayLike<number>
  // biome-ignore lint/suspicious/noExplicitAny: with any other type of cell, TypeScript refuses rows that an `interface` describes
  | Readonly<Record<string, any>>

export interface Data {
  inputs: readonly Input[]
  labels: ArrayLike<string | number | boolean>
  /**
   * for rows: the name of the column that `labels` are, which other tabs must have too. Default:
   * label
   */
  column?: string
  /**
   * for rows: whether labels are a number to predict rather than classes. Default: if they are not
   * up to ten whole numbers or words
   */
  isNumber?: boolean
  /**
   * for rows: what columns hold, where the lab would guess wrong, such as
   * `{ district: 'category' }` for codes
   */
  types?: Readonly<Record<string, 'number' | 'category' | 'date'>>
  /** for rows: more values that mean a missing cell, such as -999 */
  missing?: readonly (string | number)[]
  /**
   * for rows: strings that are values, although they usually mean a missing cell, such as the
   * region NA
   */
  notMissing?: readonly string[]
}

/** Text from which a language model learns to write: a page or more. */
export interface TextData {
  text: string
}

/**
 * `await` gives the averaged model, and `for await` what happens until then. Leaving that loop ends
 * the run like its signal.
 */
export type Run = Promise<Model> & AsyncIterable<RunEvent>

/** Events of workers are the lines of metrics.jsonl. */
export type RunEvent = { type: 'preparing'; stage: string; fraction: number } | MetricEvent

export interface Model {
  /**
   * from `simulate` and `train`: what was left out, guessed or found doubtful, such as that secure
   * aggregation was off
   */
  readonly notes?: readonly string[]
  /**
   * from `simulate`: the angles in degrees between the workers' gradients and between their
   * directions, and their consensus distance, at the end
   */
  readonly disagreement?: {
    step: number
    gradientAngle: number | null
    directionAngle: number | null
    sketchedDistance: number
  }
  /** from a run: how good it is on the test set, as a classification or as a regression */
  readonly metrics?: {
    /** on how many it was tested */
    examples?: number
    accuracy?: number
    balancedAccuracy?: number
    recall?: Record<string, number | null>
    r2?: number
    rmse?: number
    mae?: number
  }
  /**
   * `value` is the likeliest class as its label was given, even if that was a boolean; or the
   * number, which has no probabilities. `notes` say what was cropped, imputed or unknown.
   */
  predict(
    input: Input,
  ): Promise<{ value: string | number; probabilities: Record<string, number>; notes?: string[] }>
  /** For a language model: continues a text by `length` characters, 200 by default. */
  write(
    beginning?: string,
    options?: { length?: number; temperature?: number; seed?: number },
  ): Promise<string>
  /** Returns a safetensors file, which `loadModel`, `lab predict` and `lab export` read. */
  toFile(): ReturnType<Uint8Array['slice']>
}

export interface Room {
  /** who is there now, with this tab */
  readonly tabs: { id: string; name: string; isSelf: boolean }[]
  /** Resolves when so many tabs are there; if this one has data, so many with data of its kind. */
  waitFor(tabs: number, options?: { signal?: AbortSignal }): Promise<void>
  /** Starts a run in all tabs. In a class, only the teacher may. The signal stops it for all. */
  train(settings?: Settings, options?: { signal?: AbortSignal }): Run
  /** The run under way, or else the next one that anybody starts. The signal only ends the wait. */
  nextRun(options?: { signal?: AbortSignal }): Run
  /**
   * Returns a kind of message of your own, for JSON of up to 480 kB. It goes through the room's
   * host, which can read it.
   * @param schema checks what arrives: one of zod, Valibot or ArkType, or a function that returns
   * the value or throws
   */
  channel<Value>(
    name: string,
    schema:
      | { '~standard': { types?: { output: Value } | undefined } }
      | ((value: unknown) => Value),
  ): {
    /** @param to the id of a tab; default: all others */
    send(value: Value, to?: string): void
    /** Returns a function that stops it. */
    listen(listener: (value: Value, from: string) => void): () => void
  }
  leave(): Promise<void>
}
