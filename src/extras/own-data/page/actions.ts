import { useMemo } from 'react'
import type { LabActions } from '../../../app/api/lab.ts'
import { logAndRethrow, logErrors, useActions } from '../../../app/api/lab.ts'
import { createWorkersFromModel, formatParentSetting } from '../../../cluster/index.ts'
import { parseRunConfig, type RunConfigInput, type TrainedModel } from '../../../engine/index.ts'
import { chooseColumns } from '../room/index.ts'
import { nameClass, removeClass } from '../room/taught-classes.ts'
import type { ColumnChoice } from '../tables/column-choice.ts'
import { refuseUnknownSplit } from './own-examples.ts'
import { configureTables, useNextTables } from './tables/room-tables.ts'
import { protectLaunch } from './terms/protect-launch.ts'

/**
 * Returns the actions of the screens for own data. If the room's host refuses one, the reason
 * appears in the log, and functions that return a promise also reject with it.
 */
export function useDataActions() {
  const actions = useActions()
  return useMemo(() => createDataActions(actions), [actions])
}

const createDataActions = ({ tab, launch, start }: LabActions) => ({
  start,

  nameClass: (key: string, name: string) =>
    logAndRethrow(() => nameClass(tab.coordinator, key, name)),
  removeClass: (key: string) => logErrors(() => removeClass(tab.coordinator, key)),
  chooseColumns: (choice: ColumnChoice) => logErrors(() => chooseColumns(tab.coordinator, choice)),

  /**
   * Starts a run with the default settings for tables. Its kind is `agreed`, because the tabs have
   * just agreed on the columns.
   */
  learnFromTables: (options: { model?: RunConfigInput['model'] }) =>
    logAndRethrow(async () => {
      const { isSimulated } = useNextTables.getState()
      return launch({
        config: await configureTables(tab, options),
        simulated: isSimulated,
        kind: 'agreed',
      })
    }),

  /** For the host: continues from a trained model in a run with `config.workers` tabs. */
  startFrom: (trained: TrainedModel, input: RunConfigInput) =>
    logAndRethrow(() => {
      const config = parseRunConfig({
        ...protectLaunch({ config: input, simulated: false }, tab),
        parent: formatParentSetting(trained),
      })
      if (config.dataset === 'own') refuseUnknownSplit(config)
      return tab.coordinator.start(config, createWorkersFromModel(trained, config))
    }),
})
