import { expect, type Page, test } from '@playwright/test'
import { violations } from './axe.ts'
import { quickRun, Tab } from './lab-fixture.ts'
import {
  giveName,
  mistyped,
  openClass,
  press,
  readInvitation,
  sendCode,
  startFarServer,
  visit,
} from './people.ts'

let server: Awaited<ReturnType<typeof startFarServer>>

test.beforeEach(async () => {
  server = await startFarServer()
})

test.afterEach(async ({ browser }) => {
  for (const context of browser.contexts()) await context.close()
  await server.close()
})

const banner = (page: Page) => page.getByRole('banner')
const lessonOf = (page: Page) => page.getByRole('region', { name: 'Lesson', exact: true })

/** Waits until a page has entered its room, and sees this many tabs there. */
async function expectTabs(page: Page, count: number): Promise<void> {
  await expect(banner(page).first()).toContainText(`· ${count} tab`)
}

test('four people on one server do four things without noticing each other; one joins another, who is not taken along @slow', async ({
  browser,
}) => {
  const looks = await visit(browser, server.address)
  const teaches = await visit(browser, server.address)
  await press(teaches, 'Teach it your pictures')
  await press(teaches, /^Cat/)
  const studies = await visit(
    browser,
    `${server.address}?lesson=assignment-what-federated-learning-costs`,
  )
  const trains = await visit(browser, `${server.address}?steps=6&batchSize=4&testImages=20&v=5`)
  const [looking, teaching, studying, training] = [looks, teaches, studies, trains].map(
    (page) => new Tab(page),
  )
  await press(trains, 'Start')
  await training.waitForPhase('finished')
  for (const tab of [looking, teaching, studying])
    expect(await tab.state()).toMatchObject({ run: null, room: { members: [{ self: true }] } })
  await expect(teaches.getByRole('textbox', { name: 'Name of class Dog' })).toBeVisible()
  await expect(lessonOf(studies)).toBeVisible()
  await expect(looks.getByRole('button', { name: 'Lead a class' })).toBeVisible()
  await teaches.goBack()
  await expect(
    teaches.getByRole('button', { name: 'Lead a class' }),
    'Back leads to the first screen',
  ).toBeVisible()

  await looks.goto(await readInvitation(trains))
  for (const page of [looks, trains]) await expect(banner(page)).toContainText('2 tabs')

  await press(looks, 'Lessons')
  await looks.getByRole('menuitem', { name: /Assignment: what does/ }).click()
  await expect(trains.getByText('doing something else')).toBeVisible()
  await training.showsNextRun(() => training.start(quickRun))
  await training.waitForPhase('finished')
  expect((await training.state()).run?.workers).toBe(1)
  await press(trains, 'Lessons')
  await trains.getByRole('menuitem', { name: /What non-IID data does/ }).click()
  await looks.getByRole('tab', { name: 'Charts' }).click()
  await expect(looks.getByText('doing something else')).toBeVisible()
  await press(trains, 'Show this lesson in every tab')
  await expect(banner(looks)).toContainText('the teacher is in control')
  await expect(lessonOf(looks).getByRole('heading', { level: 2 })).toHaveText(/^Assignment/)
  expect((await looking.state()).run).toBeNull()
  await press(looks, 'Leave room')
  await expect(banner(trains)).toContainText('1 tab')
})

test('only an invitation leads into the room of the server’s owner, or into that of a visitor', async ({
  browser,
}) => {
  const owner = await visit(browser, `${server.localAddress}?simulated=false`)
  await expectTabs(owner, 1)
  const stranger = await visit(browser, `${server.address}?room=lobby`)
  await expectTabs(stranger, 1)
  await expect(banner(stranger)).not.toContainText('lobby')
  const invitation = new URL(await readInvitation(stranger))
  const secondTab = await stranger.context().newPage()
  await secondTab.goto(server.address)
  await expectTabs(stranger, 2)

  const guest = await visit(browser, invitation.href.replace(/&secret=.*/, ''))
  await expectTabs(guest, 1)
  await guest.goto(server.printedAddress)
  await expectTabs(owner, 2)
})

test('a class belongs to the teacher’s browser through a closed tab and restarts, and never to a pupil', async ({
  browser,
}) => {
  const teacher = await visit(browser, server.address)
  const code = await openClass(teacher)
  const classAddress = teacher.url()
  const ada = await visit(browser, classAddress)
  await giveName(ada, 'Ada')
  await press(teacher, 'Show a lesson')
  await teacher.getByRole('menuitem', { name: /What non-IID data does/ }).click()
  await expect(lessonOf(ada)).toBeVisible()
  const expectHosts = (names: string[]) =>
    expect
      .poll(async () => {
        const { members } = (await new Tab(ada).state()).room
        return members.filter(({ host }) => host).map(({ name }) => name)
      })
      .toEqual(names)

  await teacher.close({ runBeforeUnload: true })
  await expectTabs(ada, 1)
  await expectHosts([])
  const newTab = await teacher.context().newPage()
  await newTab.goto(classAddress)
  await expectHosts(['Teacher'])
  await expect(lessonOf(newTab), 'the teacher is where the class is').toBeVisible()

  // The teacher's browser and the server both start anew, and the pupil is back first.
  const storageState = await teacher.context().storageState()
  await teacher.context().close()
  await server.restart()
  await ada.reload()
  await expectTabs(ada, 1)
  await expectHosts([])
  await expect(new Tab(ada).start(quickRun, { simulated: false })).rejects.toThrow('is locked')
  const restarted = await (await browser.newContext({ storageState })).newPage()
  await restarted.goto(server.address)
  await press(restarted, `Back to class “${code}”`)
  await expectHosts(['Teacher'])
  await expect(lessonOf(restarted), 'the class goes on with its lesson').toBeVisible()
  await expect(lessonOf(ada)).toContainText('The host of this room leads the lesson.')

  await ada.close({ runBeforeUnload: true })
  const adaAgain = await ada.context().newPage()
  await adaAgain.goto(classAddress)
  await expect(banner(adaAgain).first()).toContainText('you are Ada ·')
})

test('pupils get into a class however they type its code, and wait; the code stays in sight, and a wrong one says so', async ({
  browser,
}) => {
  const teacher = await visit(browser, server.address)
  const code = await openClass(teacher)
  const invitation = teacher.getByRole('region', { name: 'Join this class' })

  const ada = await visit(browser, server.address)
  await press(ada, 'I have a code')
  await sendCode(ada, mistyped(code))
  await expect(ada.getByRole('alert')).toHaveText(
    `Nobody is in “${mistyped(code)}”. Check the code.`,
  )
  await sendCode(ada, 'the class!')
  await expect(ada.getByRole('alert')).toContainText('It has ten letters')
  await sendCode(ada, ` ${code.toUpperCase().replaceAll('O', '0').replace(/^(..)/, '$1 ')}`)
  await giveName(ada, 'Ada')
  await expect(ada.getByRole('heading', { name: 'Your teacher will start' })).toBeVisible()
  await expect(ada.getByRole('listitem')).toHaveText(['Teacher', 'Ada'])
  await expect(teacher.getByText('One pupil is here')).toBeVisible()
  expect(await violations(teacher)).toEqual([])

  await press(teacher, 'Show a lesson')
  await teacher
    .getByRole('menuitem', { name: /What non-IID data does.*For everyone, about 10 minutes/ })
    .click()
  await expect(lessonOf(ada).getByRole('heading', { level: 3 })).toHaveText(/Nearly even shards/)
  await expect(invitation.getByRole('img', { name: /^QR code/ })).toBeVisible()

  // The lab is open already, so the browser only changes the fragment of its address.
  const ben = await visit(browser, server.address)
  await expect(ben.getByRole('button', { name: 'Lead a class' })).toBeVisible()
  await ben.goto(`${server.address}#room=${mistyped(code)}`)
  await expect(
    ben.getByRole('heading', { name: `Nobody is in “${mistyped(code)}”. Check the code.` }),
  ).toBeVisible()
  await sendCode(ben, `Come in: ${server.address}#room=${code}.`)
  await giveName(ben, 'Ben')
  await expect(lessonOf(ben)).toBeVisible()

  await press(teacher, 'Hide code')
  await expect(invitation).toHaveCount(0)
  await press(teacher, 'Show code')
  await expect(invitation).toContainText(code)
  for (const name of ['Test accuracy', 'Swarm']) {
    await teacher.setViewportSize({ width: 1280, height: 800 })
    await expect(teacher.getByRole('region', { name, exact: true })).toBeInViewport({ ratio: 1 })
  }
})
