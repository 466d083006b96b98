import { expect, it, vi } from 'vitest'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { convertRhoToEpsilon } from '../../../engine/index.ts'
import { generateFlats } from '../tables/tables.fixture.ts'
import { ownDataInRoom } from './index.ts'
import { waitForAgreement } from './table-sums.fixture.ts'
import { TableSums } from './table-sums.ts'

const world = freshWorld(ownDataInRoom)

/** Opens a tab with a table on each of these devices, and gives the first ones terms. */
async function meet(devices: string[], ...termsByTab: object[]) {
  const tabs = []
  for (const [i, deviceSecret] of devices.entries()) {
    const { room, coordinator } = world.enter(undefined, { roomId: '', deviceSecret })
    const sums = new TableSums(room, coordinator)
    coordinator.terms.choose('table', termsByTab[i] ?? {})
    sums.setTable(generateFlats(`Town ${i}`, 400, i, 20))
    tabs.push({ coordinator, sums, sendData: vi.spyOn(room, 'sendData') })
    await world.settle(1_000)
  }
  return tabs
}

const configure = ({ sums }, settings = {}) =>
  waitForAgreement(world, sums.configure({ model: 'logistic', ...settings }))
const readSpentRho = ({ coordinator }) => coordinator.terms.get('table').spentRho

it('sends no statistics between two devices before both owners have agreed', async () => {
  const tabs = await meet(['ada', 'ben'], { secureAggregation: false, differentialPrivacy: true })
  expect(await configure(tabs[0])).toMatch(/^Tab 2 has declined, because there is no secure/)
  for (const { sendData } of tabs) expect(sendData).not.toHaveBeenCalled()
  expect(tabs.map(readSpentRho)).toEqual([0, 0])

  tabs[1].coordinator.terms.choose('table', { secureAggregation: false })
  await world.settle()
  expect(await configure(tabs[0])).toMatchObject({ config: { privacy: { id: 'dp' } } })
})

it('proposes the strictest terms, whoever asks, and charges the statistics once', async () => {
  const tabs = await meet(['ada', 'ben', 'cy'], {}, { differentialPrivacy: true, maxEpsilon: 3 })
  const { config } = await configure(tabs[2])
  expect(config.privacy.id).toBe('secure-aggregation-and-dp')
  const { rho } = JSON.parse(config.table).noise
  expect(convertRhoToEpsilon(rho)).toBeLessThan(3)
  expect(tabs.map(readSpentRho)).toEqual([rho, rho, rho])
})

it('answers no request without noise, even if the requester ignores the terms', async () => {
  const tabs = await meet(['ada', 'ben', 'cy'], {}, { differentialPrivacy: true })
  vi.spyOn(tabs[0].sums, 'countObjectors').mockReturnValue(0)
  expect(await configure(tabs[0], { differentialPrivacy: false })).toBe(
    'Tab 2 has declined, because its data trains only with differential privacy.',
  )
  expect(tabs[1].sendData).not.toHaveBeenCalled()
})

it('stops answering once repeated requests have used up the budget', async () => {
  const tabs = await meet(['ada', 'ben', 'cy'], {}, { differentialPrivacy: true })
  const ask = () =>
    waitForAgreement(
      world,
      tabs[0].sums.agreeOnLayout({ privacy: { id: 'dp', noiseMultiplier: 1 } }, 3.9),
    )
  expect(await ask()).toHaveProperty('layout')
  expect(await ask()).toHaveProperty('layout')
  expect(await ask()).toMatch(/^Tab 2 has declined, because its data would reach epsilon/)
  expect(convertRhoToEpsilon(readSpentRho(tabs[1]))).toBeLessThanOrEqual(4)
})
