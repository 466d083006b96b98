import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startStunResponder } from '../server/stun-responder.ts'
import { providePageGlobals } from './page-globals.ts'

const LIMIT_MS = 60_000

/** Runs a program with the globals in a process of its own, which must end by itself. */
async function printedBy(code: string): Promise<string> {
  const program = `
    import { providePageGlobals } from '${new URL('./page-globals.ts', import.meta.url)}'
    providePageGlobals()
    ${code}`
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--import=tsx', '--input-type=module', '--eval', program],
    {
      timeout: LIMIT_MS,
    },
  )
  return stdout.trim()
}

it('lets a program end whose channel has never opened', { tags: 'long' }, async () => {
  const printed = await printedBy(`
    const connection = new RTCPeerConnection()
    connection.createDataChannel('unanswered').onclose = () => console.log('closed')
    await connection.createOffer()
    connection.close()`)
  expect(printed).toBe('closed')
})

it('emits its ICE candidates only after it has the remote description, and then connects', async () => {
  onTestFinished(providePageGlobals())
  // Without any network, the only address is the one that a STUN server on this computer sees.
  const stun = await startStunResponder()
  onTestFinished(stun.close)
  const [dialer, dialed] = [0, 1].map(
    () => new RTCPeerConnection({ iceServers: [{ urls: stun.url }] }),
  )
  onTestFinished(() => [dialer, dialed].forEach((connection) => connection.close()))
  const told = vi.fn(({ candidate }: RTCPeerConnectionIceEvent) =>
    dialed.addIceCandidate(candidate),
  )
  dialer.onicecandidate = told
  const opened = once(dialer.createDataChannel('answered'), 'open')
  await dialed.setRemoteDescription(await dialer.createOffer())
  const answer = await dialed.createAnswer()
  await vi.waitFor(() => expect(dialer).not.toHaveProperty('ext_localCandidates', []), LIMIT_MS)
  expect(told).not.toHaveBeenCalled()
  await dialer.setRemoteDescription(answer)
  await opened
  expect(told).toHaveBeenCalled()
})

it('uses the servers that it is given, but none for the test with which PeerJS loads', {
  tags: 'long',
}, async () => {
  const printed = await printedBy(`
    const servers = []
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(config) {
        super(config)
        servers.push(this.getConfiguration().iceServers ?? [])
      }
    }
    await import('peerjs')
    new RTCPeerConnection({ iceServers: [{ urls: ['stun:127.0.0.1:3478'] }] }).close()
    console.log(JSON.stringify(servers))`)
  expect(JSON.parse(printed)).toEqual([[], [{ urls: ['stun:127.0.0.1:3478'] }]])
})
