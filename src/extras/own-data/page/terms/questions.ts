import type { ShownTab } from '../../../../app/api/base.ts'
import {
  allowsUnmasked,
  canHideDevices,
  countDevices,
  dataKinds,
  listDevices,
  readTerms,
} from '../../../../cluster/index.ts'
import { MIN_EXAMPLES } from '../../../../engine/index.ts'
import { countExamples } from '../../room/owners.ts'

/**
 * Lists the owners who are asked to agree to training without secure aggregation: those who have
 * declined a run for that reason, and in a room where no run could have it, all of them.
 */
export function listOpenQuestions(tabs: readonly ShownTab[]) {
  const cannotMask = countDevices(tabs) > 1 && !canHideDevices(tabs)
  const devices = listDevices(tabs.filter(({ device }) => device))
  return tabs.flatMap((tab) =>
    dataKinds
      .filter((kind) => {
        const hasDeclined = tab.declined?.term === 'secureAggregation' && tab.declined.kind === kind
        const wouldDecline = cannotMask && !tab.sitsOut && countExamples(tab, kind) >= MIN_EXAMPLES
        return !allowsUnmasked(readTerms(tab, kind), devices) && (hasDeclined || wouldDecline)
      })
      .map((kind) => ({ tab, kind })),
  )
}
