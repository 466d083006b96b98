// Measures how long the tabs of a large room need to agree on host and members, in one process over
// a network in memory:
//   npx tsx --expose-gc scripts/bench/room.mts [TABS ...]
// First all tabs join at once, then a tenth of them leaves at once, and then the host vanishes
// without saying goodbye.
import { Room } from '../../src/p2p/index.ts'
import { FakeNetwork, type FakePage } from '../../src/p2p/room/signaling.fixture.ts'
import { beginTable, ownSeconds, readFlags, until } from '../support/harness.mts'

const [, sizes] = readFlags({})
const kilobytes = () => {
  global.gc?.()
  return process.memoryUsage().heapUsed / 2 ** 10
}

console.log('Seconds until all agree, seconds of computing, messages a tab:')
const printRow = beginTable('tabs', 'all in', 'a tenth gone', 'host gone', 'KB a tab')
for (const size of sizes.length > 0 ? sizes.map(Number) : [4, 8, 16, 40, 200, 1_000]) {
  const emptyKB = kilobytes()
  const network = new FakeNetwork()
  let tabs: { room: Room; page: FakePage; tick: NodeJS.Timeout }[] = []
  const agreed = () => {
    const host = tabs.find(({ room }) => room.isHost)
    const wanted = tabs.length
    return (
      host !== undefined &&
      tabs.every(
        ({ room }) =>
          room.getState().hostId === host.room.selfId && room.getState().tabs.length === wanted,
      )
    )
  }
  const measure = async (act: () => void): Promise<string> => {
    const sent = network.messagesSent
    const cpu = ownSeconds()
    const start = performance.now()
    act()
    await until(agreed, 50)
    const times = [(performance.now() - start) / 1e3, ownSeconds() - cpu].map((seconds) =>
      seconds.toFixed(1),
    )
    return [...times, ((network.messagesSent - sent) / tabs.length).toFixed(0)].join(', ')
  }

  const joined = await measure(() => {
    for (let i = 0; i < size; i++) {
      const page = network.addPage()
      const room = new Room({ room: 'bench', secret: '', signaling: page, maxTabs: size })
      tabs.push({ room, page, tick: setInterval(() => room.tick(), 1_000) })
    }
  })
  const usedKB = (kilobytes() - emptyKB) / size
  const left = await measure(() => {
    const leaving = tabs.filter(({ room }, i) => i % 10 === 5 && !room.isHost)
    tabs = tabs.filter((tab) => !leaving.includes(tab))
    for (const { room, tick } of leaving) {
      clearInterval(tick)
      room.leave()
    }
  })
  const hostLost = await measure(() => {
    const host = tabs.find(({ room }) => room.isHost)
    tabs = tabs.filter((tab) => tab !== host)
    clearInterval(host?.tick)
    host?.page.vanish()
  })
  printRow(size, joined, left, hostLost, usedKB.toFixed(0))
  for (const { room, tick } of tabs) {
    clearInterval(tick)
    room.leave()
  }
}
process.exit(0)
