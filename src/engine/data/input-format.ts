/*
 * Derives the format of a run's inputs and its class names from the settings, without opening the
 * data set. `ImageFormat` describes every modality: text, tables and embeddings are images of
 * height 1.
 */

import { backbone } from './backbone.ts'
import type { ImageFormat, ownDatasets } from './dataset.ts'
import {
  countTableFeatures,
  listTableClassNames,
  parseTableLayout,
  type TableLayout,
} from './layout.ts'
import { type OwnImageSettings, resolveOwnImageFormat } from './own-format.ts'
import { textFormat } from './passages.ts'
import { createRowFormat } from './rows.ts'
import { type PublishedDatasetName, publishedDatasets } from './sets/index.ts'
import { shapes10 } from './shapes10.ts'
import { speeches } from './speeches.ts'

/** The settings that decide a run's input format. */
export interface InputSettings extends OwnImageSettings {
  dataset: PublishedDatasetName | 'shapes10' | 'speeches' | (typeof ownDatasets)[number]
  classNames: string[]
  /** The layout of a table as JSON; see layout.ts. */
  table?: string
  /**
   * With the value `backbone`, the model trains on the embeddings of a backbone that was pretrained
   * on photos. With `scratch`, it trains on the data itself.
   */
  startFrom?: string
}

/** The inputs and the classes of a run's model. */
export interface RunInputFormat extends ImageFormat {
  classNames: string[]
  /** How the cells of a table become features. Absent for other data. */
  layout?: TableLayout
  /** The pretrained backbone whose embeddings are the inputs. Absent for other data. */
  rowsFrom?: typeof backbone.name
}

/** Returns the format of the inputs that a run's model gets. */
export function resolveInputFormat(settings: InputSettings): RunInputFormat {
  const { dataset, classNames, table, startFrom } = settings
  if (dataset === 'own-table') return toTableInputFormat(parseTableLayout(table))
  const datasetFormat = {
    ...publishedDatasets,
    shapes10: shapes10.manifest,
    speeches,
    own: { ...resolveOwnImageFormat(settings), classNames },
    // Users' own texts have no known authors, so by default they all belong to one class.
    'own-texts': { ...textFormat, classNames: classNames.length > 0 ? classNames : ['own texts'] },
  }[dataset]
  if (startFrom === 'backbone')
    return {
      ...createRowFormat(backbone.width),
      classNames: datasetFormat.classNames,
      rowsFrom: backbone.name,
    }
  const { kind, imageShape, mean, std } = datasetFormat
  return { classNames: datasetFormat.classNames, ...(kind && { kind }), imageShape, mean, std }
}

/**
 * Returns the format of the data that workers load and pages show. It differs from the model's
 * input only where the backbone turns images into embeddings.
 */
export const resolveRawDataFormat = (settings: InputSettings): RunInputFormat =>
  resolveInputFormat({ ...settings, startFrom: 'scratch' })

/**
 * Returns the input format of a table. Until the workers have agreed on a layout, a table with one
 * feature and two classes is the placeholder.
 */
export const toTableInputFormat = (layout: TableLayout | null): RunInputFormat =>
  layout
    ? {
        ...createRowFormat(countTableFeatures(layout)),
        classNames: listTableClassNames(layout),
        layout,
      }
    : { ...createRowFormat(1), classNames: ['no', 'yes'] }
