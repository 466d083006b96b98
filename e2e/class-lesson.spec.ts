import { expect, type Tab, test } from './lab-fixture.ts'

/** Does what an impatient pupil would try. None of it may reach the others. */
async function tryToTakeOver(pupil: Tab): Promise<void> {
  const { page } = pupil
  await page.bringToFront()
  await page.getByRole('button', { name: 'Leave lesson' }).click()
  await expect(page.getByRole('banner').getByRole('button', { name: 'Start' })).toBeDisabled()
  await expect(
    page.getByRole('button', { name: /^Bring your own|^Write together|misbehave$/ }),
  ).toHaveCount(0)
  await expect(page.getByRole('button', { name: 'Back to the lesson' })).toBeVisible()
  const name = page.getByRole('textbox', { name: 'Name of this tab' })
  await page.getByRole('button', { name: 'Details' }).click()
  await page.getByRole('button', { name: 'Name of this tab' }).click()
  await name.fill('tab 1')
  await name.press('Enter')
  await expect(name).toHaveCount(0)
  await expect(page.getByRole('banner')).toContainText('you are tab 1 2')
  // A run of her own, which would otherwise keep her out of the class's run.
  await page.getByText('Simulated here').click()
  await page.getByRole('banner').getByRole('button', { name: 'Start' }).click()
  await expect.poll(async () => (await pupil.state()).run?.simulated).toBe(true)
}

test('a teacher leads a whole class through a lesson: everybody sees the text, the run and their own part of it @slow', async ({
  openTabs,
}) => {
  test.setTimeout(240_000)
  const tabs = await openTabs(10, '', 3)
  const [teacher, pupil, third] = tabs
  const lessonOf = (tab: typeof teacher) =>
    tab.page.getByRole('region', { name: 'Lesson', exact: true })
  await teacher.page.getByRole('button', { name: 'Lessons' }).click()
  await teacher.page.getByRole('menuitem', { name: /What non-IID data does/ }).click()
  await lessonOf(teacher).getByRole('button', { name: 'Show this lesson in every tab' }).click()
  await expect(lessonOf(teacher)).toContainText('All 10 tabs show this lesson')
  await expect(lessonOf(pupil).getByRole('heading', { level: 3 })).toHaveText(/Nearly even shards/)
  await expect(
    lessonOf(pupil).getByRole('button', { name: /Start|Next/ }),
    'the teacher leads',
  ).toHaveCount(0)
  await expect(pupil.page.getByRole('banner').getByRole('button', { name: 'Start' })).toBeDisabled()

  await lessonOf(teacher).getByRole('button', { name: 'Next' }).click()
  await lessonOf(teacher)
    .getByRole('button', { name: /α = 0.1/ })
    .click()
  await expect(lessonOf(pupil).getByRole('heading', { level: 3 })).toHaveText(
    /Make the data non-IID/,
  )
  await expect(lessonOf(pupil).getByRole('button', { name: /α = 0.1/ })).toHaveAttribute(
    'aria-pressed',
    'true',
  )
  await tryToTakeOver(pupil)
  await expect(lessonOf(third)).toBeVisible()
  // Eight steps show everything that this test is about.
  await teacher.page.getByRole('button', { name: 'Show all controls' }).click()
  await teacher.page.getByRole('textbox', { name: 'Steps per worker' }).fill('8')
  await pupil.showsNextRun(() =>
    lessonOf(teacher).getByRole('button', { name: 'Start this run' }).click(),
  )
  await pupil.waitForPhase('finished')
  expect((await pupil.state()).run).toMatchObject({ simulated: false, workers: 10 })
  const own = pupil.page.getByRole('region', { name: 'Your part: tab 1 2' }).getByRole('table')
  await expect(own.getByRole('rowheader')).toHaveText([
    'your images',
    'your model',
    'averaged model',
  ])
  await expect(own.getByRole('columnheader')).toHaveCount(11)
  expect(await pupil.metrics()).toContainEqual(
    expect.objectContaining({ type: 'evaluation', step: 0 }),
  )

  await third.page.setViewportSize({ width: 390, height: 844 })
  const shard = third.page.getByRole('region', { name: 'Your shard' })
  await expect(shard).toContainText(/[\d.]+ %test accuracy of your model/)
  await expect(shard).toBeInViewport({ ratio: 1 })
  await third.page.setViewportSize({ width: 1280, height: 720 })

  await lessonOf(teacher).getByRole('button', { name: 'Stop showing it' }).click()
  await expect(lessonOf(third)).toHaveCount(0)
  await expect(lessonOf(teacher)).toBeVisible()
  await expect(
    third.page.getByRole('banner').getByRole('button', { name: 'Start' }),
    'the lock ends with the lesson',
  ).toBeEnabled()
})
