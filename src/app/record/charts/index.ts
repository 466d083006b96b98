import type { Task } from '../../../engine/index.ts'
import { accuracy, averagedAccuracy, personalizedAccuracy, rSquared, testBits } from './accuracy.ts'
import { angles } from './angles.ts'
import { bytes } from './bytes.ts'
import type { Chart } from './chart.ts'
import { clients } from './clients.ts'
import { consensus } from './consensus.ts'
import { loss, squaredError, trainingBits } from './loss.ts'
import { price, priceInBits, priceInRSquared } from './price.ts'

/** The charts of the dashboard, in their order. Reports, exports and comparisons have the same. */
const charts: readonly Chart[] = [
  accuracy,
  personalizedAccuracy,
  rSquared,
  testBits,
  price,
  priceInRSquared,
  priceInBits,
  clients,
  loss,
  squaredError,
  trainingBits,
  consensus,
  angles,
  bytes,
]

/** The charts of a task, of runs with many clients, and of those with personalization. */
export const chartsFor = (task: Task, hasMany = false, isPersonal = false): readonly Chart[] =>
  charts
    .filter((chart) => isPersonal || chart !== personalizedAccuracy)
    .filter(
      ({ of, aboutWorkers }) =>
        !(aboutWorkers && hasMany) &&
        (of === undefined || (of === 'clients' ? hasMany : of === task)),
    )

/** The charts that a lesson or an embedded page can ask for by name. */
export const namedChartsFor = (task: Task, hasMany = false): readonly Chart[] => [
  ...chartsFor(task, hasMany, !hasMany),
  ...(task === averagedAccuracy.of ? [averagedAccuracy] : []),
]
