import type { FigureAxisName, figureWidths } from '../../../export/index.ts'

/** Texts about figures for papers. */
export const figure = {
  open: 'Figure…',
  title: 'Figure for a paper',
  nothing: 'There are no results to draw yet.',
  axis: 'Horizontal axis',
  axes: { steps: 'Steps', epochs: 'Epochs', megabytes: 'MB sent', seconds: 'Seconds' } satisfies Record<FigureAxisName, string>,
  width: 'Width',
  widths: { column: 'One column, 3.25 in', page: 'Two columns, 6.75 in' } satisfies Record<keyof typeof figureWidths, string>,
  first: (drawn: number, all: number) => `The first ${drawn} of ${all} lines, because more could not be told apart.`,
  lacking: 'The PDF has a question mark for each letter that its font lacks. The SVG has them all.',
  caption: 'Caption',
  copy: 'Copy caption',
  copied: 'Copied',
  failed: (why: string) => `The PDF could not be written: ${why}`,
} as const
