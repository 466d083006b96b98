/* The recipe stage (stage.ts) that fits periods (../periods.ts) into their run. */

import { toSettingName } from '../paths.ts'
import { getRulePeriod, listOverlongPeriods } from '../periods.ts'
import { countRunSteps, describeLength, isLengthSetting } from '../run-length.ts'
import type { StageInput, StageLayers } from './stage.ts'

/**
 * Shortens a period that is longer than the run, if it is a default, or comes from a file whose
 * length the user replaces. One that is named beside the length stays, since links and stored runs
 * keep their values. It gets a note, unless a constraint refuses it. This stage must follow those
 * that set the run's length.
 */
export function shortenPeriods(input: StageInput): StageLayers {
  const { run, choices, directChoices, fileValues = {}, formatName = toSettingName } = input
  const createLayer = (path: string, text: string, values = {}) => ({
    origin: 'implied' as const,
    values,
    findWarnings: () => [{ field: path, text }],
  })
  const hasNewLength = Object.keys(directChoices).some(isLengthSetting)
  const layers = listOverlongPeriods(run).map(({ path, value, maxValue }) => {
    const isNamed = path in (hasNewLength ? directChoices : { ...fileValues, ...choices })
    // Shortening an algorithm's period costs bytes, so a budget would no longer pay for it.
    const costsBytes = run.megabytes > 0 && path.includes('.')
    const problem = `${formatName(path)} ${value} is longer than ${describeLength(run)}`
    return isNamed || costsBytes
      ? createLayer(path, `${problem}, so it never ends.`)
      : createLayer(path, `${problem}, so it is ${maxValue} here.`, { [path]: maxValue })
  })
  const ruleProblem = `The rule’s “every ${getRulePeriod(run)} steps” never comes in ${describeLength(run)}.`
  return [
    ...layers,
    getRulePeriod(run) > countRunSteps(run) && createLayer('algorithm.rule', ruleProblem),
  ]
}
