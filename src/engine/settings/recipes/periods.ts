/* The recipe stage (stage.ts) that fits periods (../periods.ts) into their run. */

import { getProgressUnit } from '../fields/clients.ts'
import { toSettingName } from '../paths.ts'
import { listOverlongPeriods } from '../periods.ts'
import { countRunSteps, isAsStored } from '../run-length.ts'
import type { StageInput, StageLayers } from './stage.ts'

/**
 * Shortens a period that is longer than the run, if it is a default or comes from a file or the
 * form, where it stays when the length changes. One that is typed beside the length contradicts
 * it, and a constraint refuses that. A stored run keeps its values. This stage must follow those
 * that set the run's length.
 */
export function shortenPeriods(input: StageInput): StageLayers {
  const { run, directChoices, frontEnd, formatName = toSettingName } = input
  return listOverlongPeriods(run).map(({ path, value, maxValue }) => {
    const isTyped = path in directChoices && frontEnd !== 'form'
    // Shortening an algorithm's period costs bytes, so a budget would no longer pay for it.
    const costsBytes = run.megabytes > 0 && path.includes('.')
    const isKept = isAsStored(input) || isTyped || costsBytes
    const outcome = isKept ? 'so it never ends' : `so it is ${maxValue} here`
    const text = `${formatName(path)} ${value} is longer than the run’s ${countRunSteps(run)} ${getProgressUnit(run)}s, ${outcome}.`
    return {
      origin: 'implied',
      values: isKept ? {} : { [path]: maxValue },
      findWarnings: () => [{ field: path, text }],
    }
  })
}
