/*
 * The app's API for extras (the optional features in src/extras): the line charts, and the arrows
 * that show how workers disagree.
 */

export { accuracyChart } from '../record/charts/accuracy.ts'
export { toPathData } from '../record/charts/drawing/frame.ts'
export { LineChartCard, loadChartDrawing } from '../record/charts/drawing/LineChartCard.tsx'
export type { ChartLine, FreezeMark } from '../record/charts/drawing/props.ts'
export { resetAxes } from '../record/charts/drawing/shared-axis.ts'
export { type ChartRow, highKey, lowKey } from '../record/charts/rows.ts'
export { chartTexts } from '../record/charts/texts.ts'
export { PullArrows, PullLegend } from '../record/pull/Pull.tsx'
export { type PlanePoint, scalePlanePoint } from '../record/pull/plane.ts'
