/* Says how much data is behind an accuracy, since that of a sample is not the published measure. */

import { describeSoleTester, type RunResult } from '../../cluster/index.ts'
import { cifarFormats, getDataNouns, type RunConfig } from '../../engine/index.ts'
import { formatCount } from '../base/format.ts'

const findCifarFormat = ({ dataset }: RunConfig) =>
  Object.values(cifarFormats).find(({ name }) => name === dataset)

/** Returns "trained on 10,000 of 50,000 images" for a run on a part of CIFAR, and otherwise null. */
export function describeTrainingPart(config: RunConfig): string | null {
  const format = findCifarFormat(config)
  if (!format) return null
  const total = format.trainFiles.length * format.recordsPerTrainFile
  const count = config.trainImages - config.heldOutImages
  return count < total ? `trained on ${formatCount(count)} of ${formatCount(total)} images` : null
}

/**
 * Returns "tested on 500 of 10,000 images" if the last evaluation of a run takes a sample of CIFAR's
 * test set, and otherwise null.
 */
export function describeFinalTestSample(config: RunConfig): string | null {
  const format = findCifarFormat(config)
  if (!format) return null
  if (config.heldOutImages > 0)
    return `tested on ${formatCount(config.heldOutImages)} held-out images`
  return config.testImages < format.testRecords
    ? `tested on ${formatCount(config.testImages)} of ${formatCount(format.testRecords)} images`
    : null
}

/**
 * Returns the number of examples on which an evaluation has tested the averaged model or each local
 * one: "1,000 images". Null if its metrics do not say.
 */
export function describeTestSize(
  config: RunConfig,
  tested: RunResult['tested'],
  models: 'averaged' | 'local',
): string | null {
  if (!tested) return null
  const noun = `${config.heldOutImages > 0 ? 'held-out ' : ''}${getDataNouns(config.dataset).examples}`
  const { averaged, fewest, most } = tested
  if (models === 'averaged')
    return averaged ? `${formatCount(averaged)} ${noun}${describeSoleTester(tested)}` : null
  if (fewest === undefined || most === undefined) return null
  const range = fewest === most ? '' : `${formatCount(fewest)} to `
  return `${range}${formatCount(most)} ${noun}`
}
