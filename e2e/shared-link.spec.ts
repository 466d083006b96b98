import { violations } from './axe.ts'
import { expect, quickRun, Tab, test } from './lab-fixture.ts'

const shortRun = { ...quickRun, steps: 6, backend: 'simd' } as const

const findButton = ({ page }: Tab, name: string) => page.getByRole('button', { name, exact: true })
const findBar = ({ page }: Tab) => page.getByRole('region', { name: 'Tabs for this link' })

async function train(tab: Tab, buttonName: string) {
  await tab.showsNextRun(() => findButton(tab, buttonName).press('Enter'))
  await tab.waitForPhase('finished')
  await expect.poll(async () => (await tab.summary())?.accuracy).toBeTruthy()
  return tab.summary()
}

/** Presses the first “Another tab”, which is that of the bar if there is one. */
async function openAnotherTab(tab: Tab): Promise<Tab> {
  const count = await tab.memberCount()
  const opening = tab.page.context().waitForEvent('page')
  await findButton(tab, 'Another tab').first().click()
  const newTab = new Tab(await opening)
  await expect.poll(() => tab.memberCount()).toBe(count + 1)
  return newTab
}

test('the link of a run in three tabs gives the same model in a fresh browser, simulated and in three tabs @slow', async ({
  openTabs,
  context,
  browser,
}) => {
  const tabs = await openTabs(3, '', 1)
  const [owner] = tabs
  await owner.start(shortRun, { simulated: false })
  await owner.waitForPhase('finished')
  await expect(owner.page).toHaveURL(/[?&]workers=3&/)
  const hash = (await owner.summary())?.parametersSha256
  expect(hash).toMatch(/^[0-9a-f]{64}$/)
  await context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await findButton(owner, 'Copy link').click()
  const copiedLink = await owner.page.evaluate(() => navigator.clipboard.readText())
  const address = owner.page.url()
  // All browsers on this machine share a room, in which the visitors must be alone.
  for (const { page } of tabs) await page.close()

  const visit = async (link: string) => {
    const visitor = new Tab(await (await browser.newContext()).newPage())
    await visitor.page.goto(link)
    await expect.poll(() => visitor.memberCount()).toBe(1)
    await expect(findBar(visitor).getByRole('status')).toContainText('needs 3 tabs, and 1 is here')
    await expect(findButton(visitor, 'Start')).toBeDisabled()
    return visitor
  }

  const simulating = await visit(copiedLink)
  expect(await violations(simulating.page, '.required-tabs')).toEqual([])
  await expect(simulating.page.evaluate(() => window.lab.start())).rejects.toThrow('needs 3 tabs')
  await findButton(simulating, 'First screen').click()
  await expect(simulating.page.locator('.main-job')).toBeVisible()
  expect(await train(simulating, 'Simulate 3 workers')).toMatchObject({
    simulated: true,
    parametersSha256: hash,
  })
  await expect(findBar(simulating)).toHaveCount(0)
  await expect(simulating.page.getByRole('heading', { level: 1 })).toBeFocused()
  await simulating.page.context().close()

  const inTabs = await visit(address)
  const second = await openAnotherTab(inTabs)
  await expect(findBar(second)).toContainText('needs 3 tabs, and 2 are here')
  await openAnotherTab(inTabs)
  expect(await train(inTabs, 'Start')).toMatchObject({ simulated: false, parametersSha256: hash })
  await expect(findBar(second)).toHaveCount(0)
  expect([...simulating.problems, ...inTabs.problems]).toEqual([])
  await inTabs.page.context().close()
})

test('another number of tabs than a link names is a choice, and after a run it needs none', async ({
  openTabs,
}) => {
  const [tab, second] = await openTabs(2, '?workers=1&steps=2&trainImages=200&testImages=20', 1)
  await tab.page.reload()
  await expect(findBar(tab)).toContainText('needs 1 tab, and 2 are here')
  await expect(findButton(tab, 'Start')).toBeDisabled()
  await expect.poll(() => tab.memberCount()).toBe(2)
  expect(await train(tab, 'Train in 2 tabs instead')).toMatchObject({ config: { workers: 2 } })
  await expect(tab.page).toHaveURL(/[?&]workers=2&/)

  await second.page.close({ runBeforeUnload: true })
  await tab.page.reload()
  await expect.poll(() => tab.memberCount()).toBe(1)
  await expect(findButton(tab, 'Start')).toBeEnabled()
  expect(await train(tab, 'Start')).toMatchObject({ config: { workers: 1 } })

  const added = await openAnotherTab(tab)
  await expect(findButton(added, 'Start')).toBeEnabled()
  await expect(findBar(added)).toHaveCount(0)
  expect(await train(tab, 'Start')).toMatchObject({ config: { workers: 2 } })
})
