// A network with one computer in it, which can lose it or get another address there. Linux, as
// root.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { closeNetwork, run, starterIn } from './two-networks.mts'

export interface MovingNetwork {
  /** starts Chromium there */
  chromium: string
  /** with which it finds the lab on its own localhost */
  flags: string[]
  /** The computer gets another address, as in another Wi-Fi. */
  move(): void
  /** It has no network until `mend`. */
  cut(): void
  mend(): void
  close(): void
}

/** Number of networks that this process has opened. */
let opened = 0

/** @param port at which the lab is on this computer's 127.0.0.1 */
export async function openMovingNetwork(chromium: string, port: number): Promise<MovingNetwork> {
  // The system removes a closed network only after a while, so the next one needs another name.
  const id = `${process.pid}-${++opened}`
  const name = `tabswarm-${id}`
  const here = `ts${id}`
  // Eight addresses for each process, so that several can run at once.
  const place = (process.pid + 97 * opened) % 8_192
  const [here4, first, second] = [1, 2, 3].map(
    (last) => `10.78.${place >> 5}.${(place & 31) * 8 + last}`,
  )
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-network-'))
  const close = () => {
    closeNetwork(name)
    rmSync(folder, { recursive: true, force: true })
  }
  process.on('exit', close)
  run('ip', 'netns', 'add', name)
  run('ip', 'link', 'add', here, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
  run('ip', 'address', 'add', `${here4}/29`, 'dev', here)
  run('ip', 'link', 'set', here, 'up')
  run('ip', '-n', name, 'link', 'set', 'lo', 'up')
  let address = first
  const mend = () => {
    run('ip', '-n', name, 'address', 'add', `${address}/29`, 'dev', 'eth0')
    run('ip', '-n', name, 'link', 'set', 'eth0', 'up')
    run('ip', '-n', name, 'route', 'add', 'default', 'via', here4)
  }
  const cut = () => {
    run('ip', '-n', name, 'link', 'set', 'eth0', 'down')
    run('ip', '-n', name, 'address', 'flush', 'dev', 'eth0')
  }
  mend()
  // The lab itself is only at 127.0.0.1.
  const door = createServer((visitor) => {
    const lab = connect(port, '127.0.0.1')
    for (const socket of [visitor, lab]) socket.on('error', () => socket.destroy())
    visitor.pipe(lab)
    lab.pipe(visitor)
  }).listen(port, here4)
  await once(door, 'listening')
  return {
    chromium: starterIn(name, chromium, folder),
    flags: [`--host-resolver-rules=MAP localhost ${here4}`],
    cut,
    mend,
    move() {
      cut()
      address = address === first ? second : first
      mend()
    },
    close() {
      door.close()
      process.off('exit', close)
      close()
    },
  }
}
