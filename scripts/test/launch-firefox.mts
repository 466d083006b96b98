// Controls the distribution's Firefox through Marionette, its own protocol
// (https://firefox-source-docs.mozilla.org/testing/marionette/Protocol.html). Under WebDriver BiDi,
// Firefox sometimes blocks for good when one worker starts another.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { SetupError } from '../../setup/index.mjs'
import { type DrivenBrowser, drivenBrowser, endWithProcess } from './driven-browser.mts'

const SETTINGS = [
  // ICE candidates contain plain addresses, because test machines cannot resolve mDNS names.
  'user_pref("media.peerconnection.ice.obfuscate_host_addresses", false);',
  // Any free port.
  'user_pref("marionette.port", 0);',
]

/**
 * Starts a headless Firefox.
 * @throws SetupError if it is not installed
 */
export async function launchFirefox(): Promise<DrivenBrowser> {
  const executable = ['firefox-esr', 'firefox'].find(
    (name) => spawnSync(name, ['--version']).status === 0,
  )
  if (!executable) throw new SetupError('This test needs Firefox: sudo apt install firefox-esr')
  const profile = mkdtempSync(path.join(tmpdir(), 'tabswarm-firefox-'))
  writeFileSync(path.join(profile, 'user.js'), SETTINGS.join('\n'))
  const firefox = spawn(
    executable,
    ['--headless', '--no-remote', '--profile', profile, '--marionette'],
    { stdio: 'ignore' },
  )
  const close = endWithProcess([firefox], () =>
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 }),
  )

  // Firefox writes the port there when it listens.
  const portFile = path.join(profile, 'MarionetteActivePort')
  while (!existsSync(portFile) || readFileSync(portFile, 'utf8') === '') {
    if (firefox.exitCode !== null) throw new SetupError('Firefox ended before it could be used.')
    await pause(50)
  }
  const socket = connect(Number(readFileSync(portFile, 'utf8')), '127.0.0.1')
  await once(socket, 'connect')
  const command = marionette(socket)
  const { capabilities } = (await command('NewSession', {})) as {
    capabilities: { browserVersion: string }
  }
  return drivenBrowser(
    capabilities.browserVersion,
    async (name, parameters) => (await command(name, parameters)).value,
    close,
  )
}

type Answer = { value?: unknown }

/**
 * Each message is its length in bytes, a colon, and JSON: [0, id, command, parameters], or [1, id,
 * error, result].
 */
function marionette(socket: Socket): (name: string, parameters: object) => Promise<Answer> {
  const waiting = new Map<number, { resolve(result: Answer): void; reject(error: Error): void }>()
  const take = (message: unknown) => {
    // The first message only names the protocol.
    if (!Array.isArray(message)) return
    const [, id, error, result] = message
    if (error) waiting.get(id)?.reject(new Error(error.message))
    else waiting.get(id)?.resolve(result)
    waiting.delete(id)
  }
  let received = Buffer.of()
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    for (;;) {
      const start = received.indexOf(':') + 1
      const end = start + Number(received.toString('utf8', 0, start - 1))
      if (start === 0 || received.length < end) return
      take(JSON.parse(received.toString('utf8', start, end)))
      received = received.subarray(end)
    }
  })
  socket.on('close', () => {
    for (const { reject } of waiting.values()) reject(new Error('Firefox has ended.'))
  })
  let commands = 0
  return (name, parameters) =>
    new Promise((resolve, reject) => {
      const message = JSON.stringify([0, ++commands, `WebDriver:${name}`, parameters])
      waiting.set(commands, { resolve, reject })
      socket.write(`${Buffer.byteLength(message)}:${message}`)
    })
}
