export {
  csvOf,
  eventTable,
  forPasting,
  forSpreadsheets,
  type SheetForm,
  sheetForms,
  toCsv,
  usualSheetForm,
  workerTable,
} from './csv.ts'
export { boxOf, type Drawing, escapeText, lineOf, type Shape, svgOf, textAt } from './drawing.ts'
export { drawFigure, type Figure, figureWidths, lookOf, MAX_LINES } from './figure.ts'
export { loadFont, printable } from './font.ts'
export {
  axisLabelOf,
  configOf,
  countedByAll,
  type FigureAxisName,
  figureAxes,
  figureOf,
  type Method,
  type MethodFigure,
  methodsOf,
  nameOf,
  overSeeds,
  type SeedsPoint,
  type Settings,
} from './methods.ts'
export { notebookOfRun, notebookOfSweep } from './notebook.ts'
export { pdfOf } from './pdf.ts'
export { EVENT_FILE, eventFolders, eventRecords } from './tensorboard.ts'
export { type AxisTicks, niceTicks, placeOn } from './ticks.ts'
export { traceOf } from './trace.ts'
