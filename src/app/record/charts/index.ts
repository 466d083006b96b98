import type { Task } from '../../../engine/index.ts'
import {
  accuracyChart,
  averagedAccuracyChart,
  personalizedAccuracyChart,
  rSquaredChart,
  testBitsChart,
} from './accuracy.ts'
import { gradientAnglesChart } from './angles.ts'
import { communicationChart } from './bytes.ts'
import type { Chart } from './chart.ts'
import { clientAccuracyChart } from './clients.ts'
import { consensusChart } from './consensus.ts'
import { squaredErrorChart, trainingBitsChart, trainingLossChart } from './loss.ts'
import { accuracyByUploadChart, bitsByUploadChart, rSquaredByUploadChart } from './upload-cost.ts'

/** The charts of the dashboard, in their order. Reports, exports and comparisons have the same. */
const charts: readonly Chart[] = [
  accuracyChart,
  personalizedAccuracyChart,
  rSquaredChart,
  testBitsChart,
  accuracyByUploadChart,
  rSquaredByUploadChart,
  bitsByUploadChart,
  clientAccuracyChart,
  trainingLossChart,
  squaredErrorChart,
  trainingBitsChart,
  consensusChart,
  gradientAnglesChart,
  communicationChart,
]

/**
 * Lists the charts of a run.
 * @param isCrossDevice whether the run samples from many clients
 * @param isPersonalized whether to include the chart of personalized accuracy
 */
export const listCharts = (
  task: Task,
  isCrossDevice = false,
  isPersonalized = false,
): readonly Chart[] =>
  charts.filter((chart) => {
    if (chart === personalizedAccuracyChart && !isPersonalized) return false
    if (chart.comparesWorkers && isCrossDevice) return false
    if (chart.appliesTo === 'clients') return isCrossDevice
    return chart.appliesTo === undefined || chart.appliesTo === task
  })

/** Lists the charts that a lesson or an embedded page can ask for by name. */
export function listEmbeddableCharts(task: Task, isCrossDevice = false): readonly Chart[] {
  const mayBePersonalized = !isCrossDevice
  const runCharts = listCharts(task, isCrossDevice, mayBePersonalized)
  return task === averagedAccuracyChart.appliesTo
    ? [...runCharts, averagedAccuracyChart]
    : runCharts
}
