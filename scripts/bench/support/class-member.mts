// Runs workers without a browser, in the same way as `lab worker`. class.mts starts this program,
// and asks it for measurements.
import { RTCDataChannel } from 'node-datachannel/polyfill'
import { joinRoom, linksOf, ownSeconds } from '../../support/harness.mts'

/** The argument with which this process is started. */
export interface ClassPart {
  /** link to the room */
  link: string
  workers: number
}

/** Measurements of all workers in this process together. */
export interface PartState {
  /** how many tabs each worker sees in the room */
  members: number[]
  messages: number
  bytes: number
  cpuMs: number
}

const { link, workers: count }: ClassPart = JSON.parse(process.argv[2])
const sent = { messages: 0, bytes: 0 }
const { send } = RTCDataChannel.prototype
RTCDataChannel.prototype.send = function (data: ArrayBuffer) {
  sent.messages++
  sent.bytes += data.byteLength
  send.call(this, data)
}

const workers = await joinRoom(link, count, 1)
for (const { tab } of workers) tab.room.onViolation((sentence) => console.error(sentence))

process.on('message', () => {
  const state: PartState = { members: workers.map(linksOf), ...sent, cpuMs: 1_000 * ownSeconds() }
  process.send?.(state)
})
process.on('disconnect', () => process.exit())
