import { readFile, writeFile } from 'node:fs/promises'
import { encodeLesson } from '../src/app/lab/lessons/code.ts'
import { listCifarEditions, listLessons } from '../src/app/lab/lessons/library/index.ts'
import { labelSkewLesson } from '../src/app/lab/lessons/library/skew-and-cure.ts'
import { isAssignment, type LessonStep } from '../src/app/lab/lessons/schema.ts'
import { CONFIG_VERSION } from '../src/engine/index.ts'
import { hasCifar, runLab } from './command-line.ts'
import { entriesIn, expect, quickRun, Tab, test } from './lab-fixture.ts'

const panelOf = ({ page }: Tab) => page.getByRole('region', { name: 'Lesson', exact: true })

/** Starts the lesson's run, waits for its end, and returns its summary. */
async function runToTheEnd(tab: Tab) {
  await tab.showsNextRun(() => panelOf(tab).getByRole('button', { name: 'Start this run' }).click())
  await tab.waitForPhase('finished')
  const summary = await tab.summary()
  if (!summary) throw new Error('a finished run has no summary')
  return summary
}

test('a lesson is found in the list, gone through with real runs, reloaded in between, and finished', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, '?lesson=alchemy')
  const { page } = tab
  const panel = panelOf(tab)
  await expect(page.getByRole('alert')).toContainText(
    'lesson: got "alchemy"; allowed: what-gossip-averaging-does, what-non-iid-data-does',
  )
  await page.getByRole('button', { name: 'Lessons' }).click()
  await expect(page.getByRole('menuitem').filter({ hasText: /^\d\./ })).toHaveCount(9)
  await page.getByRole('menuitem', { name: /What gossip averaging does/ }).click()
  await expect(panel.getByRole('heading', { level: 3 })).toBeFocused()
  await expect(panel.getByText('Step 1 of 4', { exact: true })).toBeVisible()
  await expect(page).toHaveURL(/lesson=what-gossip-averaging-does&step=1/)
  await expect(page.getByRole('textbox', { name: 'Batch size' })).toHaveCount(0)
  await page.getByRole('button', { name: 'Show all controls' }).click()
  await expect(page.getByRole('textbox', { name: 'Batch size' })).toHaveValue('8')
  await page.getByRole('button', { name: 'Show only the controls of this lesson' }).click()
  await expect(page.getByRole('textbox', { name: 'Batch size' })).toHaveCount(0)
  await page.getByRole('button', { name: 'Show all controls' }).click()
  const steps = page.getByRole('textbox', { name: 'Steps per worker' })
  await steps.fill('9')
  const alone = await runToTheEnd(tab)

  await panel.getByRole('button', { name: 'Next' }).click()
  await expect(panel.getByRole('heading', { name: /Gossip on a ring/ })).toBeFocused()
  await steps.fill('9')
  const ring = await runToTheEnd(tab)
  await expect(page.getByRole('region', { name: 'Earlier runs' }).getByRole('listitem')).toHaveText(
    [/Local/],
  )
  expect(ring.consensusDistance).toBeLessThan(alone.consensusDistance ?? 0)

  await panel.getByRole('button', { name: 'Next' }).click()
  await expect(page).toHaveURL(/step=3/)
  await page.reload()
  await expect(panel.getByText('Step 3 of 4', { exact: true })).toBeVisible()
  await expect(page.getByRole('region', { name: 'Earlier runs' }).getByRole('listitem')).toHaveText(
    // These runs have edited settings, so their letters follow those of the lesson's five trials.
    [/^F.*Local/, /^G/],
  )
  await expect.poll(() => tab.memberCount()).toBe(1)
  const torusButton = panel.getByRole('button', { name: 'Bend the ring into a torus' })
  await expect(torusButton).toHaveAttribute('aria-pressed', 'true')
  await panel.getByRole('button', { name: 'Link everyone to everyone' }).click()
  await expect(torusButton).toHaveAttribute('aria-pressed', 'false')
  await expect(page.getByRole('combobox', { name: 'Topology' })).toHaveValue('complete')

  await panel.getByRole('button', { name: 'Next' }).click()
  await expect(page).toHaveURL(/step=4/)
  await page.goBack()
  await expect(panel.getByText('Step 3 of 4', { exact: true })).toBeVisible()
  await expect(page.getByRole('combobox', { name: 'Topology' })).toHaveValue('complete')
  await page.goForward()
  await expect(panel.getByText('Step 4 of 4', { exact: true })).toBeVisible()
  await panel.getByRole('button', { name: 'Finish' }).click()
  await expect(panel).toHaveCount(0)
  await expect(page.getByRole('button', { name: 'Lessons' })).toBeFocused()
  await expect(page).not.toHaveURL(/lesson=/)
})

test('the story of label skew ends with three curves, and with workers that name the classes again @slow', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, '?lesson=label-skew-and-its-cure-2&step=1')
  const accuracies: number[] = []
  for (const step of [1, 2, 3]) {
    if (step > 1) await panelOf(tab).getByRole('button', { name: 'Next' }).click()
    const { config, accuracy } = await runToTheEnd(tab)
    expect(config.dataset, 'a link with a step keeps its data set').toBe('shapes10')
    accuracies.push(accuracy?.averaged ?? 0)
    // After the last run, the lesson scrolls to its conclusion.
    if (step < 3) await expectStepInSight(tab, labelSkewLesson.steps[step - 1], `after run ${step}`)
  }
  // Even, skewed and cured, as the lesson's texts report them for this seed.
  expect(accuracies).toEqual([0.944, 0.904, 0.956])
  await expect(
    tab.page.getByRole('region', { name: 'Earlier runs' }).getByRole('listitem'),
  ).toHaveCount(2)
  await tab.page.getByRole('button', { name: 'Show all controls' }).click()
  await expect(tab.page.getByRole('region', { name: 'Per-class accuracy' })).toBeVisible()
})

test('lessons move to CIFAR-10 where it is at hand, from a plain link and from the menu', async ({
  openTabs,
}) => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  expect((await runLab('datasets', 'cifar10')).code).toBe(0)
  const [{ page }] = await openTabs(1, '?lesson=label-skew-and-its-cure-2')
  await expect(page).toHaveURL(/lesson=label-skew-and-its-cure-2-cifar10&step=1/)
  await expect(page.getByRole('banner')).toContainText('CIFAR-10')
  await expect(
    page.getByText('From CIFAR-10: 20,000 training and 1,000 test images.'),
  ).toBeVisible()
  await page.getByRole('button', { name: 'Lessons' }).click()
  await page.getByRole('menuitem', { name: /Gradient tracking/ }).click()
  await expect(page).toHaveURL(/lesson=gradient-tracking-2-cifar10/)
})

test('a teacher writes a lesson in the dashboard, and its link opens it elsewhere', async ({
  openTabs,
  browser,
  server,
}) => {
  const query = new URLSearchParams({
    trainImages: '600',
    testImages: '100',
    steps: '30',
    batchSize: '8',
    workers: '3',
    simulated: 'true',
  })
  const [teacher] = await openTabs(
    1,
    `?${query}&evaluateEvery=10&learningRate=0.02&backend=simd&alpha=7`,
  )
  const { page } = teacher
  await page.getByRole('button', { name: 'Lessons' }).click()
  await page.getByRole('menuitem', { name: 'Share as lesson…' }).click()
  const composer = page.getByRole('region', { name: 'Share as lesson' })
  await composer.getByRole('textbox', { name: 'Title of the lesson' }).fill('Three workers')
  await composer.getByRole('button', { name: 'Add the form as a step' }).click()
  await expect(composer.getByRole('status')).toContainText('Step 1 needs a title.')
  const step = composer.getByRole('region', { name: 'Step 1' })
  await step.getByRole('textbox', { name: 'Title of the step' }).fill('Begin here')
  await step.getByRole('textbox', { name: 'Text', exact: true }).fill('Press Start.\n\nThen think.')
  await page.getByRole('textbox', { name: 'Dirichlet α' }).fill('0.2')
  await step.getByRole('button', { name: 'Add the form as another button' }).click()
  await step.getByRole('textbox', { name: /^Questions/ }).fill('Which one learns more?')
  await step.getByRole('textbox', { name: 'Text on button 1' }).fill('Even')
  await step.getByRole('textbox', { name: 'Text on button 2' }).fill('Skewed')
  await composer.getByRole('textbox', { name: /^Conclusion/ }).fill('Even shards teach more.')
  await expect(composer.getByText(/The link has [\d,]+ characters/)).toBeVisible()

  // Another tab follows the draft, and begins a second one without harm to the first.
  const otherTab = await page.context().newPage()
  await otherTab.goto(`${server.url}?simulated=true`)
  await otherTab.getByRole('button', { name: 'Lessons' }).click()
  await otherTab.getByRole('menuitem', { name: 'Share as lesson…' }).click()
  await expect(otherTab.getByRole('textbox', { name: /^Conclusion/ })).toHaveValue(/^Even shards/)
  await otherTab.getByRole('textbox', { name: 'In one sentence' }).fill('From another tab')
  await expect(composer.getByRole('textbox', { name: 'In one sentence' })).toHaveValue(/^From/)
  await otherTab.getByLabel('Begin with').selectOption({ label: labelSkewLesson.title })
  await expect(composer.getByRole('option', { name: /^Your draft: Label skew/ })).toBeAttached()
  await otherTab.close()
  await page.reload()
  await expect(composer.getByRole('textbox', { name: 'Title of the lesson' })).toHaveValue(
    'Three workers',
  )

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await composer.getByRole('button', { name: 'Copy lesson link' }).click()
  await expect(composer.getByRole('button', { name: 'Link copied' })).toBeVisible()
  const link = await page.evaluate(() => navigator.clipboard.readText())
  expect(link.startsWith(server.url)).toBe(true)

  const elsewhere = await browser.newContext()
  const student = await elsewhere.newPage()
  await student.goto(link)
  const panel = student.getByRole('region', { name: 'Lesson', exact: true })
  await expect(panel.getByRole('heading', { name: 'Three workers' })).toBeVisible()
  await expect(
    panel.getByRole('paragraph').filter({ hasText: /Press Start|Then think/ }),
  ).toHaveCount(2)
  await panel.getByRole('textbox', { name: 'Which one learns more?' }).fill('The even one.')
  await panel.getByRole('button', { name: 'Skewed' }).click()
  await expect(student.getByRole('textbox', { name: 'Dirichlet α' })).toHaveValue('0.2')
  await expect(student).toHaveURL(/[?&]alpha=0\.2/)
  await student.reload()
  await expect(panel.getByRole('button', { name: 'Skewed' })).toHaveAttribute(
    'aria-pressed',
    'true',
  )
  await panel.getByRole('button', { name: 'Start this run' }).click()
  await expect(panel.getByRole('button', { name: /Skewed \(tried\)/ })).toBeVisible({
    timeout: 120_000,
  })
  await expect(panel).toContainText('The conclusion appears when “Even” has run to its end.')
  await elsewhere.close()
})

const homework = encodeLesson({
  version: CONFIG_VERSION,
  id: 'homework',
  title: 'Homework',
  summary: 'Four runs and a question',
  config: { ...quickRun, workers: 2, backend: 'simd' },
  steps: [
    {
      title: 'Uneven shards',
      text: ['Run all rows.'],
      view: 'assignment',
      trials: [100, 1, 0.3, 0.1].map((alpha) => ({ label: `α = ${alpha}`, config: { alpha } })),
      questions: ['What does α do?'],
    },
  ],
})

test('three tabs share the runs of an assignment, and what one of them hands in is checked @slow', async ({
  openTabs,
  browser,
  server,
}, info) => {
  const [teacher, second] = await openTabs(2, `#lesson=${homework}`)
  // Another computer, which stores its own runs.
  const elsewhere = await browser.newContext()
  const student = new Tab(await elsewhere.newPage())
  await student.page.goto(`${server.url}#lesson=${homework}`)
  await expect.poll(() => student.memberCount()).toBe(3)
  const answer = student.page.getByRole('textbox', { name: 'What does α do?' })
  await answer.fill('It deals the pictures.')
  await teacher.page.getByRole('button', { name: 'Share among 3 tabs' }).click()
  for (const { page } of [teacher, second, student])
    await expect(page.getByText('All 4 runs are done.')).toBeVisible({ timeout: 120_000 })
  for (const tab of [teacher, second, student])
    expect((await tab.state()).run, 'each tab has trained').toMatchObject({ simulated: true })

  await student.page.reload()
  await expect(answer).toHaveValue('It deals the pictures.')
  await expect(student.page.getByText('your name', { exact: true })).toBeVisible()
  await student.page.getByRole('button', { name: 'Hand in', exact: true }).click()
  await expect(student.page.getByRole('textbox', { name: 'Your name' })).toBeFocused()
  await student.page.keyboard.type('Ada')
  await expect(student.page.getByText('Nothing is missing.')).toBeVisible()
  const [download] = await Promise.all([
    student.page.waitForEvent('download'),
    student.page.getByRole('button', { name: 'Save file to hand in' }).click(),
  ])
  expect(download.suggestedFilename()).toMatch(/^tabswarm Ada Homework .*\.html$/)
  const [honest, edited, essay] = ['ada.html', 'eve.html', 'essay.html'].map((name) =>
    info.outputPath(name),
  )
  await download.saveAs(honest)
  const handedIn = await readFile(honest, 'utf8')
  await writeFile(
    edited,
    handedIn
      .replaceAll('Ada', 'Eve')
      .replace(/("accuracy":\{"mean":[\d.]+,"worst":[\d.]+,"averaged":)[\d.]+/, '$10.999'),
  )
  await writeFile(essay, '<p>I had no time.')
  await elsewhere.close()

  await teacher.page.getByRole('button', { name: 'Lessons' }).click()
  await teacher.page.getByRole('menuitem', { name: 'Check what was handed in…' }).click()
  await teacher.page
    .locator('input[type=file][accept*=html][multiple]')
    .setInputFiles([honest, edited, essay])
  const check = teacher.page.getByRole('region', { name: 'Check', exact: true })
  await expect
    .poll(() => entriesIn(teacher.page, 'tabswarm', 'items'))
    .toContainEqual(expect.objectContaining({ kind: 'hand-ins' }))
  await teacher.page.reload()
  await expect(check.getByRole('alert')).toHaveText(/^essay.html: expected the page/)
  // What only the student's tab has trained must be repeated. Which runs those are varies.
  const repeat = check.getByRole('button', { name: /^Repeat/ })
  await expect(check.getByRole('row', { name: /^Ada/ })).toBeVisible()
  for (let left = await repeat.count(); left > 0; left--) {
    await repeat.first().click()
    await expect(check.locator('.tried')).toHaveCount(4 - left + 1)
  }
  await expect(check.getByRole('row', { name: /^Ada/ }).getByRole('cell')).toHaveText([
    'checked',
    '1 of 1',
    'same',
    'same',
    'same',
    'same',
  ])
  await expect(check.getByRole('row', { name: /^Eve edited/ }).getByRole('cell')).toHaveText([
    'differs',
    '1 of 1',
    'differs',
    'same',
    'same',
    'same',
  ])
  await expect(check.getByText(/Eve, “α = 100”: accuracy 99.9 % instead of/)).toBeVisible()
})

/** The titles of the panels that steps name. */
const panelTitles: Record<string, RegExp> = {
  accuracy: /^Test accuracy/,
  averaged: /^Accuracy of each run/,
  personalized: /^Personalized accuracy/,
  testBits: /^Test texts/,
  price: /against MB/,
  priceInBits: /against MB/,
  clients: /^Accuracy of the clients/,
  loss: /^Training loss/,
  consensus: /^Consensus distance/,
  angles: /^Gradient dissimilarity/,
  bytes: /^Communication/,
  swarm: /^Swarm/,
  pull: /^Where they pull/,
  shards: /^Who has|^Per-class accuracy|^What the clients have/,
  numbers: /^Latest numbers/,
  tabs: /^Tabs/,
}

/** Lists the elements that the window or an ancestor cuts off, or that something else covers. */
const listOutOfSight = (elements: Element[]) =>
  elements
    .filter((element) => {
      const { left, right, top, bottom } = element.getBoundingClientRect()
      const shows = (y: number) =>
        element.contains(document.elementFromPoint((left + right) / 2, y))
      return left < 0 || right > innerWidth || !shows(top + 2) || !shows(bottom - 2)
    })
    .map((element) => element.ariaLabel ?? element.textContent?.slice(0, 40))

async function expectStepInSight(
  tab: Tab,
  step: Pick<LessonStep, 'title' | 'panels'>,
  place: string,
): Promise<void> {
  const panel = panelOf(tab)
  const panels = tab.page.locator('.step-grid > section')
  await expect(panel.getByRole('heading', { level: 3 })).toContainText(step.title)
  await expect(panels, place).toHaveCount(step.panels?.length ?? 0)
  for (const [i, name] of step.panels?.entries() ?? [])
    await expect(panels.nth(i), place).toHaveAccessibleName(panelTitles[name])
  const text = panel.locator(':scope > p[dir], .watch')
  const buttons = panel.locator('.trials button, .lesson-steps button')
  const needed = text.or(buttons).or(panels)
  await expect(buttons.filter({ hasText: 'Start this run' })).toHaveCount(1)
  expect.soft(await needed.evaluateAll(listOutOfSight), place).toEqual([])
}

for (const [width, height, minLinePx] of [
  [1280, 720, 21],
  [1920, 1080, 32],
])
  test(`at ${width}x${height}, every step of every lesson shows its text, its buttons and its panels without scrolling`, async ({
    openTabs,
  }) => {
    const [tab] = await openTabs(1, '?lesson=what-gossip-averaging-does&step=1')
    const { page } = tab
    await page.setViewportSize({ width, height })
    const linePx = await panelOf(tab)
      .locator('.watch')
      .evaluate(
        (text) => Number.parseFloat(getComputedStyle(text).lineHeight) * text.currentCSSZoom,
      )
    expect(linePx).toBeGreaterThanOrEqual(minLinePx)
    for (const lesson of [...listLessons(), ...listCifarEditions()])
      for (const [i, step] of lesson.steps.entries()) {
        // An assignment is done at a desk, and its view is the table of its runs.
        expect(step.panels !== undefined).toBe(!isAssignment(lesson))
        // As with the browser's Back button, the page follows its address without loading anew.
        await page.evaluate(
          (query) => {
            history.pushState(null, '', query)
            dispatchEvent(new PopStateEvent('popstate'))
          },
          `?lesson=${lesson.id}&step=${i + 1}`,
        )
        await expectStepInSight(tab, step, `${lesson.id}, step ${i + 1}`)
      }
  })
