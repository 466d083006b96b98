import { decodeText, parseJsonText, TextError } from '../../engine/index.ts'
import { LAB_SETTINGS_FILE, LOCAL_STUN_HEADER, parseLabSettings } from '../../p2p/index.ts'

/**
 * Reads the response to the request for tabswarm.json, the settings of a deployment. The settings
 * are empty if the server has no such file.
 */
export async function readSettingsResponse(
  response: Response,
): Promise<ReturnType<typeof parseLabSettings>> {
  // Some servers answer with a page if a file is missing.
  if (!response.ok || response.headers.get('Content-Type')?.startsWith('text/html'))
    return { settings: {}, problem: null }
  const bytes = new Uint8Array(await response.arrayBuffer())
  try {
    const { settings, problem } = parseLabSettings(parseJsonText(decodeText(bytes)))
    // The lab's own server names its STUN server in a header.
    const localStun = response.headers.get(LOCAL_STUN_HEADER)
    if (localStun) settings.ice = [...(settings.ice ?? []), localStun]
    return { settings, problem }
  } catch (error) {
    if (!(error instanceof TextError)) throw error
    return {
      settings: {},
      problem: `${LAB_SETTINGS_FILE} beside this page cannot be used. It ${error.message}.`,
    }
  }
}
