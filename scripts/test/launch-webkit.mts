// Controls the distribution's WebKitGTK, which has Safari's engine but no WebRTC, through the HTTP
// commands of its WebKitWebDriver.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { SetupError } from '../../setup/index.mjs'
import { type DrivenBrowser, drivenBrowser, endWithProcess } from './driven-browser.mts'

const paths = { Navigate: 'url', ExecuteAsyncScript: 'execute/async' }

/**
 * Starts WebKitGTK's own small browser on a screen in memory. It forgets what pages have stored
 * when it is closed.
 * @throws SetupError if something is not installed
 */
export async function launchWebKit(): Promise<DrivenBrowser> {
  const isMissing = ['WebKitWebDriver', 'Xvfb'].some(
    (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
  )
  if (isMissing)
    throw new SetupError(
      'This test needs WebKitGTK, and a screen in memory: sudo apt install webkit2gtk-driver xvfb',
    )
  // It takes a free display and writes its number to the file descriptor 3.
  const screen = spawn('Xvfb', ['-displayfd', '3', '-screen', '0', '1600x1200x24'], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  })
  const [display] = await once(createInterface(screen.stdio[3] as Readable), 'line')
  const port = await freePort()
  const driver = spawn('WebKitWebDriver', ['--host=127.0.0.1', `--port=${port}`], {
    stdio: 'ignore',
    env: { ...process.env, DISPLAY: `:${display}`, WAYLAND_DISPLAY: '' },
  })
  // Without its screen, the browser ends too.
  const close = endWithProcess([driver, screen])

  const request = async (path: string, parameters: object): Promise<unknown> => {
    const answer = await fetch(`http://127.0.0.1:${port}/session${path}`, {
      method: 'POST',
      body: JSON.stringify(parameters),
    })
    const { value } = await answer.json()
    if (!answer.ok) throw new Error(value.message || value.error)
    return value
  }
  while (!(await fetch(`http://127.0.0.1:${port}/status`).catch(() => null))) {
    if (driver.exitCode !== null)
      throw new SetupError('WebKitWebDriver ended before it could be used.')
    await pause(50)
  }
  type Session = { sessionId: string; capabilities: { browserVersion: string } }
  const { sessionId, capabilities } = (await request('', { capabilities: {} })) as Session
  return drivenBrowser(
    capabilities.browserVersion,
    (name, parameters) => request(`/${sessionId}/${paths[name]}`, parameters),
    close,
  )
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  server.close()
  await once(server, 'close')
  return port
}
