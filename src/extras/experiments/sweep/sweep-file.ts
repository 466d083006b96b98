/*
 * The contents of a sweep file, once it is read. A sweep trains every combination of the values of
 * its axes. A draft is a set of settings as text, keyed by paths such as `algorithm.id`.
 */

import type { ResolveOptions, RunConfig } from '../../../engine/index.ts'
import type { Draft } from '../../../library/index.ts'
import type { OnnxImport } from '../../models/import/index.ts'
import type { PartitionedExamples } from '../../own-data/pipeline/partition-examples.ts'
import type { TableFlagValues } from '../../own-data/tables/table-flags.ts'
import type { ControlId } from './controls.ts'

/** The settings at one place in the file, by their paths in a draft. */
export interface SweepEntry {
  draft: Draft
  /** where the entry stands in the file, for error messages: `sweep.yaml:3:12 axes.alpha` */
  place: string
  /** the settings inside an algorithm or compressor, each with its own place */
  inner?: SweepEntry[]
  /** for a setting that names a file: that name, whereas `draft` has the file's content */
  written?: Draft
  /** Set for a row of the section `rows`: its name, or an empty text. */
  rowName?: string
  /** the control run that these settings make */
  control?: ControlId
}

/** A setting with the values that the sweep tries. */
export interface Axis {
  place: string
  options: SweepEntry[]
}

/** The content of a sweep's file. The format is described in docs/guides/sweeps.md. */
export interface SweepFile {
  name: string
  /** the settings that all runs share */
  base: SweepEntry[]
  /** The section `rows`, if there is one, is the first axis. */
  axes: Axis[]
  /** the settings whose best value is chosen by trial runs */
  tune: Axis[]
  /** the share of a run's steps that a trial takes, if the file names one */
  trialLength?: number
  controls: { id: ControlId; place: string }[]
  /** the version of its settings, which only the migration reads; without one, they mean today */
  version?: number
  /** sentences for the user about numbers that could be read in two ways */
  notes: string[]
  /**
   * where the user's own data is, if `base` names a data set such as `table:PATH`. `prefix` is then
   * `table:`, and `place` is the path
   */
  source?: {
    prefix: string
    place: string
    tableFlags: TableFlagValues
    tableFlagPlaces: Record<string, string>
  }
  /** that data, once `attachUserData` has read it */
  data?: SweepData
  /** the ONNX file that `base` names as its model */
  onnx?: { file: string; normalization?: string; place: string }
  /** that model, once it has been read */
  imported?: OnnxImport
}

export interface SweepData {
  options: Pick<ResolveOptions, 'data' | 'detectedValues'>
  /**
   * Returns the options for a run on tables with differential privacy, which has a noisy layout of
   * its own. Returns null for other runs.
   * @throws LabError
   */
  addNoisyLayout(config: RunConfig, options: ResolveOptions): ResolveOptions | null
  /**
   * Returns a run's key, which changes with the examples: its settings alone do not say what is in
   * a file.
   */
  computeKey(config: RunConfig): string
  /** Returns the hash of the examples as a run with these settings loads them. */
  hashExamples(config: RunConfig): Promise<string>
  /** the hash that is part of the keys */
  examplesHash: string
  /** @throws LabError */
  partitionFor(config: RunConfig): Promise<PartitionedExamples>
}

export const attachImportedModel = (sweep: SweepFile, imported: OnnxImport): SweepFile => ({
  ...sweep,
  imported,
  base: [{ place: sweep.onnx?.place ?? sweep.name, draft: imported.settings }, ...sweep.base],
})
