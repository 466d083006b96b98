import { type ResolvedSettings, resolveStored } from '../../engine/index.ts'

/**
 * Resolves the settings that a script passes to `window.lab.start`.
 * @param tabCount the number of tabs that train; null if the workers are simulated
 * @throws ConfigError
 */
export const resolveScriptSettings = (
  settings: object,
  tabCount: number | null,
): ResolvedSettings =>
  resolveStored(tabCount === null ? settings : { ...settings, workers: tabCount }, {
    isSimulated: tabCount === null,
    isFromProgram: true,
  })
