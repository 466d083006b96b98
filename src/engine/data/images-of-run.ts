import { backbone } from './backbone.ts'
import type { ImageFormat, ownDatasets } from './dataset.ts'
import { classNamesOf, readLayout, type TableLayout, widthOf } from './layout.ts'
import { type OwnFormatChoice, ownFormatOf } from './own-format.ts'
import { textFormat } from './passages.ts'
import { rowFormat } from './rows.ts'
import { datasetFormats, type FormatName } from './sets/index.ts'
import { shapes10 } from './shapes10.ts'
import { speeches } from './speeches.ts'

/** The settings that decide what images a run has. */
export interface ImagesChoice extends OwnFormatChoice {
  dataset: FormatName | 'shapes10' | 'speeches' | (typeof ownDatasets)[number]
  classNames: string[]
  table?: string
  startFrom?: string
}

/** What a run's model learns from and tells apart. */
export interface ImagesOfRun extends ImageFormat {
  classNames: string[]
  /** how the cells of a table become rows; absent for other data */
  layout?: TableLayout
  /** the published network that turns pictures into rows; absent for other data */
  rowsFrom?: typeof backbone.name
}

/** Returns what is known about a run's images before its data set is opened. */
export function imagesOf(choice: ImagesChoice): ImagesOfRun {
  const { dataset, classNames, table, startFrom } = choice
  if (dataset === 'own-table') return formatOfLayout(readLayout(table))
  const known = {
    ...datasetFormats,
    shapes10: shapes10.manifest,
    speeches,
    own: { ...ownFormatOf(choice), classNames },
    // In a room, nobody says who has written a text, so all texts are one class.
    'own-texts': { ...textFormat, classNames: classNames.length > 0 ? classNames : ['own texts'] },
  }[dataset]
  if (startFrom === 'photos')
    return { ...rowFormat(backbone.width), classNames: known.classNames, rowsFrom: backbone.name }
  const { kind, imageShape, mean, std } = known
  return { classNames: known.classNames, ...(kind && { kind }), imageShape, mean, std }
}

/**
 * Returns what workers load and pages show. That differs from `imagesOf` only where the backbone
 * turns these pictures into rows.
 */
export const shownImagesOf = (choice: ImagesChoice): ImagesOfRun =>
  imagesOf({ ...choice, startFrom: 'scratch' })

/** Until the workers have agreed on their tables, the smallest one stands in for them. */
export const formatOfLayout = (layout: TableLayout | null): ImagesOfRun =>
  layout
    ? { ...rowFormat(widthOf(layout)), classNames: classNamesOf(layout), layout }
    : { ...rowFormat(1), classNames: ['no', 'yes'] }
