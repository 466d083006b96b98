import { accuracy, testBits } from './accuracy.ts'
import { bytes } from './bytes.ts'
import type { Chart } from './chart.ts'
import { clients } from './clients.ts'
import { consensus } from './consensus.ts'
import { loss, trainingBits } from './loss.ts'
import { price, priceInBits } from './price.ts'

/** The charts of the dashboard, in their order. Reports, exports and comparisons have the same. What explains single workers is in `workers`. */
const charts: readonly Chart[] = [accuracy, testBits, bytes, clients, loss, trainingBits, consensus, price, priceInBits]

/** The charts of runs that learn from text or from images, and of those with many clients. */
export const chartsFor = (hasText: boolean, hasMany = false): readonly Chart[] =>
  charts.filter(
    ({ of, aboutWorkers }) =>
      !(aboutWorkers && hasMany) && (of === undefined || (of === 'clients' ? hasMany : (of === 'text') === hasText)),
  )
