/** Everything that needs Recharts, the largest package of the page. `loadChartDrawing` loads it. */
export * from './chart-file.tsx'
export * from './InteractivePlot.tsx'
