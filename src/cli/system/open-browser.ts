import { spawn } from 'node:child_process'
import { logIgnored } from '../../engine/index.ts'

/**
 * Opens a URL in the browser, if there is a display. Failures are ignored, because the URL is
 * printed too.
 */
export function openBrowser(
  url: string,
  { platform, env } = { platform: process.platform, env: process.env },
): void {
  const command = findBrowserCommand(platform, env)
  if (!command) return
  const [program, ...args] = command
  const child = spawn(program, [...args, url], { stdio: 'ignore', detached: true })
  child.on('error', logIgnored('system', 'opening the browser'))
  child.unref()
}

/** Returns the command that opens a URL, or null on CI and without a display. */
export function findBrowserCommand(
  platform: NodeJS.Platform,
  env: NodeJS.ProcessEnv,
): string[] | null {
  if (env.CI || env.TABSWARM_NO_OPEN) return null
  switch (platform) {
    case 'darwin':
      return ['open']
    case 'win32':
      return ['cmd', '/c', 'start', '']
    default:
      return env.DISPLAY || env.WAYLAND_DISPLAY ? ['xdg-open'] : null
  }
}
