/*
 * The app's API for extras (the optional features in src/extras): the line charts, and the arrows
 * that show how workers disagree.
 */

export { percentAxis } from '../record/charts/accuracy.ts'
export { LineChartCard, loadChartDrawing } from '../record/charts/drawing/LineChartCard.tsx'
export { toPathData } from '../record/charts/drawing/path.ts'
export { resetAxes } from '../record/charts/drawing/shared-axis.ts'
export { chartTexts } from '../record/charts/texts.ts'
export { createFreezeMark } from '../record/past-runs/run-chart.ts'
export { PullArrows, PullLegend } from '../record/pull/Pull.tsx'
export { type PlanePoint, scalePlanePoint } from '../record/pull/plane.ts'
