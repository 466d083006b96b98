import { readSettingsResponse } from '../../cluster/index.ts'
import { logIgnored } from '../../engine/index.ts'
import { LAB_SETTINGS_FILE, type LabSettings } from '../../p2p/index.ts'
import { addToLog } from '../lab/store.ts'

/**
 * The page waits this long for the server's settings. The wait is long because they contain the
 * room's secret, without which this tab would not find the others.
 */
const SETTINGS_TIMEOUT_MS = 15_000

/**
 * Loads the settings from the server of these pages; they are empty if it has none. Invalid
 * settings are logged for the user and left out.
 */
export async function loadSettings(page: URL): Promise<LabSettings> {
  try {
    const request = { cache: 'no-cache', signal: AbortSignal.timeout(SETTINGS_TIMEOUT_MS) } as const
    const { settings, problem } = await readSettingsResponse(
      await fetch(new URL(LAB_SETTINGS_FILE, page), request),
    )
    if (problem) addToLog('error', problem)
    return settings
  } catch (error) {
    // No server answers, for example because the page is a local file.
    logIgnored('page', 'reading the server’s settings')(error)
    return {}
  }
}
