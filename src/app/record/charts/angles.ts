import { findReasonAgainstSketches } from '../../../engine/index.ts'
import type { Chart } from './chart.ts'
import { buildSketchRows } from './rows.ts'

/**
 * Gradient dissimilarity before and after the algorithm's correction. The angles are estimated from
 * sketches, which are small random projections of the workers' vectors.
 */
export const gradientAnglesChart: Chart = {
  name: 'angles',
  comparesWorkers: true,
  title: 'Gradient dissimilarity',
  help: 'The angle between two workers’ gradients, and between the directions that their algorithm makes of them, over ten steps. 0° is the same way, 90° is unrelated, and more is opposed. Earlier runs show their directions.',
  y: { label: 'angle', format: (value) => `${value.toFixed(0)}°`, fromZero: true },
  redrawsOn: 'sketches',
  buildRows: buildSketchRows,
  listLines: () => [
    {
      key: 'gradientAngle',
      name: 'gradients',
      color: 'var(--mean)',
      width: 1.5,
      dash: '3 4',
    },
    { key: 'directionAngle', name: 'directions', color: 'var(--accent)', width: 3 },
  ],
  summaryKey: 'directionAngle',
  explainEmpty: ({ config }, { maxStep, sketchCount }) => {
    const reason = findReasonAgainstSketches(config)
    if (reason) return reason
    const hasFinished = maxStep >= config.steps
    return hasFinished && sketchCount === 0
      ? 'This run has no sketches. The backends of TensorFlow.js make none, and a stored run may lack them.'
      : null
  },
}
