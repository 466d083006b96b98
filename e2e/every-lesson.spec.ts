/*
 * The built-in lessons and assignments, alone and in a class of three browsers, each with its first
 * two runs, shortened. All of them take ten minutes, so that needs TABSWARM_ALL_LESSONS=1.
 */

import { expect, type Page, test } from '@playwright/test'
import { formatPercent } from '../src/app/base/format.ts'
import { encodeLesson } from '../src/app/lab/lessons/code.ts'
import { listLessons } from '../src/app/lab/lessons/library/index.ts'
import { listLessonTrials } from '../src/app/lab/lessons/runs.ts'
import { isAssignment, listTrialConfigs, parseLesson } from '../src/app/lab/lessons/schema.ts'
import { CONFIG_VERSION, isText } from '../src/engine/index.ts'
import { entriesIn, Tab } from './lab-fixture.ts'
import { giveName, openClass, press, startFarServer, visit } from './people.ts'

const MAX_RUNS = 2
const USUAL_LESSONS = /^(label-skew|when-tabs|what-a-gradient|assignment)/
const chosenLessons = listLessons().filter(
  ({ id }) => process.env.TABSWARM_ALL_LESSONS || USUAL_LESSONS.test(id),
)

function shortenRun(lesson, step, trial) {
  const settings = { ...lesson.config, ...step.config, ...trial?.config }
  const [run] = listTrialConfigs({ config: settings }, { ...step, config: {}, trials: [] })
  const { localSteps } = run.algorithm
  const steps = localSteps > 1 ? 2 : 1
  return {
    ...settings,
    ...(localSteps > 2 && { algorithm: { ...run.algorithm, localSteps: 2 } }),
    // The seed stays, and the learning rate tells apart runs that differ only in their length.
    learningRate: run.learningRate * (1 + (run.steps + (localSteps ?? 0)) / 10_000),
    ...(run.clients > 0 ? { rounds: 2 } : { steps: 2 * steps }),
    evaluateEvery: 0,
    warmupSteps: 0,
    testImages: isText(run.dataset) ? 10 : 30,
    // Real photos and a pretrained network are downloads.
    ...(run.dataset === 'cifar10' && {
      dataset: 'shapes10',
      trainImages: Math.min(run.trainImages, 1_000),
      startFrom: 'scratch',
      model: 'cnn-tiny',
    }),
  }
}

function shortenLesson(original) {
  let runCount = 0
  const steps = original.steps.flatMap((step) => {
    const room = MAX_RUNS - runCount
    if (room <= 0) return []
    const trials = step.trials.slice(0, room)
    runCount += Math.max(1, trials.length)
    return {
      ...step,
      config: trials.length > 0 ? {} : shortenRun(original, step),
      trials: trials.map((trial) => ({ ...trial, config: shortenRun(original, step, trial) })),
    }
  })
  const lesson = parseLesson({ ...original, version: CONFIG_VERSION, config: {}, steps })
  return { ...lesson, code: encodeLesson(lesson), runIds: new Map<number, string>() }
}

const panelOf = (page: Page) => page.getByRole('region', { name: 'Lesson', exact: true })
const toLetter = (index: number) => String.fromCharCode(65 + index)

/** Follows a link to the lesson without leaving the page's room. */
async function openLesson(page: Page, lesson) {
  await page.evaluate((code) => {
    const fragment = new URLSearchParams(location.hash.slice(1))
    fragment.set('lesson', code)
    history.pushState(null, '', `?step=1#${fragment}`)
    dispatchEvent(new PopStateEvent('popstate'))
  }, lesson.code)
  await expect(panelOf(page).getByRole('heading', { level: 2 })).toHaveText(lesson.title)
}

async function goToStep(page: Page, step: number) {
  const heading = panelOf(page).getByRole('heading', { level: 3 })
  const shownStep = Number(/\d+/.exec(await heading.textContent())[0])
  for (let next = shownStep + 1; next <= step + 1; next++) {
    await press(page, 'Next')
    await expect(heading).toContainText(`Step ${next} of`)
  }
}

async function start(tab: Tab) {
  await tab.showsNextRun(() => press(tab.page, 'Start this run'))
  return (await tab.state()).run?.id
}

/** Trains each trial. The first is stopped once, and followed by `interrupt`. */
async function goThrough(tab: Tab, lesson, interrupt: () => Promise<unknown>) {
  for (const { step, trial, label, letterIndex } of listLessonTrials(lesson)) {
    if (lesson.runIds.has(letterIndex)) continue
    await goToStep(tab.page, step)
    if (trial > 0) await panelOf(tab.page).locator('.trials button').nth(trial).click()
    if (letterIndex === 0) {
      await start(tab)
      await tab.call('stop').catch(() => 'it has finished already')
    }
    lesson.runIds.set(letterIndex, await start(tab))
    await expect
      .poll(async () => (await tab.state()).run?.phase, { message: label, intervals: [100] })
      .toMatch(/finished|failed/)
    if (letterIndex === 0) await interrupt()
  }
  await goToStep(tab.page, lesson.steps.length - 1)
}

/** Compares letters, curves and the conclusion on a page with the runs in its browser's database. */
async function expectOwnRuns(page: Page, lesson) {
  const shownId = (await new Tab(page).state()).run?.id
  const letters = [...lesson.runIds].filter(([, id]) => id !== shownId).map(([i]) => toLetter(i))
  if (isAssignment(lesson)) {
    await expect(page.getByText(`All ${lesson.runIds.size} runs are done.`)).toBeVisible()
    return
  }
  const rows = panelOf(page).locator('tbody tr')
  await expect(rows, lesson.id).toHaveCount(lesson.runIds.size)
  const storedRuns = await entriesIn(page, 'tabswarm', 'runs')
  for (const [i, id] of lesson.runIds) {
    const { label } = listLessonTrials(lesson).find(({ letterIndex }) => letterIndex === i)
    const { figures, config, end } = storedRuns.find((run) => run.id === id)
    await expect(rows.nth(i).getByRole('rowheader')).toHaveText(`${toLetter(i)}: ${label}`)
    if (end === 'finished' && !isText(config.dataset))
      await expect(rows.nth(i).getByRole('cell').nth(1)).toHaveText(
        formatPercent(figures.accuracy.mean),
      )
  }
  await expect(panelOf(page)).toContainText(lesson.conclusion)
  const legend = page.getByRole('region', { name: 'Earlier runs' }).locator('.run-sample')
  if (letters.length > 6) return expect(legend).toHaveCount(6)
  await expect(legend, lesson.id).toHaveText(letters)
  if ((await page.locator('.step-grid > .chart').count()) === 0) return
  await expect
    .poll(async () =>
      [...new Set((await page.locator('.run-letter').allTextContents()).join(''))].sort(),
    )
    .toEqual(letters)
}

async function expectNoRuns(page: Page, lesson) {
  await expect(panelOf(page).getByRole('heading', { level: 2 })).toHaveText(lesson.title)
  await expect(page.getByRole('region', { name: 'Earlier runs' })).toHaveCount(0)
  await expect(panelOf(page).locator('table, .tried')).toHaveCount(0)
  await expect.poll(async () => (await new Tab(page).state()).run, lesson.id).toBeNull()
}

let server: Awaited<ReturnType<typeof startFarServer>>

test.beforeEach(async () => {
  server = await startFarServer()
})

test.afterEach(async ({ browser }) => {
  for (const context of browser.contexts()) await context.close()
  await server.close()
})

test('alone, every lesson shows its own stored runs after Stop, a reload and other lessons @slow', async ({
  browser,
}) => {
  const lessons = chosenLessons.map(shortenLesson)
  const page = await visit(browser, `${server.localAddress}#lesson=${lessons[0].code}`)
  const tab = new Tab(page)
  await tab.state()
  for (const lesson of lessons) {
    await openLesson(page, lesson)
    await expectNoRuns(page, lesson)
    await goThrough(tab, lesson, async () => {})
    await expectOwnRuns(page, lesson)
  }
  await page.reload()
  await tab.state()
  for (const lesson of lessons.toReversed()) {
    await openLesson(page, lesson)
    await goToStep(page, lesson.steps.length - 1)
    await expectOwnRuns(page, lesson)
  }
  const storedCount = (await entriesIn(page, 'tabswarm', 'runs')).length
  await press(page, 'Begin afresh')
  await expectNoRuns(page, lessons[0])
  await expect(page).toHaveURL(/step=1/)
  expect(await entriesIn(page, 'tabswarm', 'runs')).toHaveLength(storedCount)
  expect(tab.problems).toEqual([])
})

test('in a class, the lecturer and the students see the same runs of every lesson @slow', async ({
  browser,
}) => {
  const lessons = chosenLessons.map(shortenLesson)
  // Secure aggregation needs https or localhost.
  const page = await visit(browser, server.localAddress)
  const lecturer = new Tab(page)
  await openClass(page)
  const students: Page[] = []
  for (const name of ['Ada', 'Ben']) {
    students.push(await visit(browser, page.url()))
    await giveName(students.at(-1), name)
  }
  await press(page, 'Show a lesson')
  await page.getByRole('menuitem', { name: /What non-IID data does/ }).click()
  const everybody = [page, ...students]
  for (const [i, lesson] of lessons.entries()) {
    await openLesson(page, lesson)
    for (const each of everybody) await expectNoRuns(each, lesson)
    await goThrough(lecturer, lesson, async () => {
      if (i >= everybody.length) return
      await expect
        .poll(() => entriesIn(everybody[i], 'tabswarm', 'runs'))
        .toContainEqual(expect.objectContaining({ id: lesson.runIds.get(0), end: 'finished' }))
      await everybody[i].reload()
      for (const each of everybody) await expect.poll(() => new Tab(each).memberCount()).toBe(3)
    })
    // Each student does an assignment alone.
    if (isAssignment(lesson)) await expectOwnRuns(page, lesson)
    else for (const each of everybody) await expectOwnRuns(each, lesson)
  }
  await start(new Tab(students[0]))
  await openLesson(page, lessons[2])
  await goToStep(page, lessons[2].steps.length - 1)
  await expectOwnRuns(page, lessons[2])
  expect(lecturer.problems).toEqual([])
})
