/* A sweep over people's own tables. They are read once, and all runs share what has been agreed about their columns. */

import { createHash } from 'node:crypto'
import { ConfigError, encodeTable, type LabeledImages, type RunConfig } from '../../engine/index.ts'
import type { Draft } from '../../form/index.ts'
import { agreeOn, dealRows, recipeBeneath } from '../tables/index.ts'
import { meantInput } from '../user-paths.ts'
import { keyOf } from './plan.ts'
import type { SweepFile } from './sweep-file.ts'

export interface TablesOfSweep {
  /** Returns the settings that apply where the file says nothing. */
  beneath(chosen: Draft): Draft
  /** Returns a run's key, which changes with the rows: its settings alone do not say what is in a file. */
  keyOf(config: RunConfig): string
  /** Returns the rows of each worker. @throws LabError */
  rowsFor(config: RunConfig): LabeledImages[]
}

/** Reads the tables that a sweep names, if it names any. @throws LabError `dataset`, ConfigError */
export async function withTables(sweep: SweepFile): Promise<SweepFile> {
  if (!sweep.source) return sweep
  const { place, words, placesOfWords } = sweep.source
  const agreed = await agreeOn(meantInput(place), words).catch((error) => {
    if (!(error instanceof ConfigError)) throw error
    const inFile = (flag: string) => placesOfWords[flag.slice(2)] ?? `${sweep.name}: base.${flag.slice(2)}`
    throw new ConfigError(error.issues.map(({ field, message }) => ({ field: inFile(field), message })))
  })
  const hash = createHash('sha256').update(agreed.owners ?? '')
  for (const table of agreed.tables) {
    const { images, labels } = encodeTable(table, agreed.layout)
    hash.update(images).update(labels)
  }
  const ofRows = hash.digest('hex')
  const tables: TablesOfSweep = {
    beneath: (chosen) => recipeBeneath(agreed, chosen),
    keyOf: (config) => keyOf(config, ofRows),
    rowsFor: (config) => dealRows(agreed, config).shards,
  }
  return { ...sweep, tables, notes: [...sweep.notes, ...agreed.lines] }
}
