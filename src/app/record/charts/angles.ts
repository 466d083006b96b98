import { whyNoSketches } from '../../../engine/index.ts'
import type { Chart } from './chart.ts'
import { sketchRows } from './rows.ts'

/** Gradient dissimilarity before and after the algorithm's correction. */
export const angles: Chart = {
  name: 'angles',
  aboutWorkers: true,
  title: 'Gradient dissimilarity',
  unit: 'angle',
  help: 'The angle between two workers’ gradients, and between the directions that their algorithm makes of them, over ten steps. 0° is the same way, 90° is unrelated, and more is opposed. Earlier runs show their directions.',
  format: (value) => `${value.toFixed(0)}°`,
  fromZero: true,
  follows: 'sketches',
  rows: sketchRows,
  lines: () => [
    {
      key: 'gradientAngle',
      name: 'gradients',
      rank: null,
      color: 'var(--mean)',
      width: 1.5,
      dash: '3 4',
    },
    { key: 'directionAngle', name: 'directions', rank: null, color: 'var(--accent)', width: 3 },
  ],
  summary: 'directionAngle',
  whyEmpty: ({ config }, { maxStep, sketchCount }) =>
    whyNoSketches(config) ??
    (maxStep >= config.steps && sketchCount === 0
      ? 'This run has no sketches. Earlier releases and the backends of TensorFlow.js make none.'
      : null),
}
