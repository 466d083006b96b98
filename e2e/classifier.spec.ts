import { readFile, writeFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { expect, test } from '@playwright/test'
import sharp from 'sharp'
import { toTrainedModel } from '../src/cluster/index.ts'
import {
  buildModel,
  buildTableRecipe,
  buildTrainedModel,
  initialParameters,
  initialState,
  parseRunConfig,
  resolveInputFormat,
  shapes10,
  speeches,
} from '../src/engine/index.ts'
import { rasterizeStrokes } from '../src/extras/own-data/images/pen.ts'
import { classify } from '../src/extras/own-data/inference/classify.ts'
import { writeClassifierPage } from '../src/extras/own-data/inference/write-page.ts'
import { agreeOnLayoutLocally } from '../src/extras/own-data/pipeline/table-source.ts'
import { exampleTables } from '../src/extras/own-data/tables/examples.ts'
import {
  predictTableRows,
  roundPrediction,
  type TableModel,
} from '../src/extras/own-data/tables/findings.ts'
import { readTable } from '../src/extras/own-data/tables/read/index.ts'
import { continueText } from '../src/extras/own-data/text/continue-text.ts'
import { violations } from './axe.ts'

test('the page that people take along gives the answers of the lab, from a disk, offline and without a camera', async ({
  page,
  context,
}, info) => {
  const images = await shapes10.testImages(1)
  const picture = await sharp(images, { raw: { width: 32, height: 32, channels: 3 } })
    .png()
    .toBuffer()
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  await context.setOffline(true)

  /**
   * Opens a page with a model of these classes, and gives it the picture.
   * @returns the bars, and the lab's answers from the likeliest to the least likely
   */
  const tryWith = async (classNames: string[]) => {
    const model = buildModel(
      'fast-bn',
      { ...shapes10.manifest, classes: classNames.length },
      { whitening: true },
    )
    const state = initialState(model).map((value, i) => value || Math.sin(i))
    const weights = Float32Array.from([...initialParameters(model, 1), ...state])
    const trained = toTrainedModel(
      { dataset: 'own', model: 'fast-bn', whitening: true, classNames, imageSize: 32 },
      weights,
    )
    const file = info.outputPath(`${classNames.length}.html`)
    await writeFile(
      file,
      writeClassifierPage(await readFile('dist/classifier.html', 'utf8'), trained),
    )
    await page.goto(pathToFileURL(file).href)
    await page.getByRole('button', { name: 'Use the camera' }).click()
    await expect(page.getByRole('status')).toContainText('There is no camera here')
    await page
      .getByLabel('Choose a picture')
      .setInputFiles({ name: 'shape.png', mimeType: 'image/png', buffer: picture })
    const answers = Array.from(
      await classify(trained, images),
      (probability, i) => [classNames[i], probability] as const,
    )
    const likeliest = answers.toSorted(([, a], [, b]) => b - a)
    await expect(page.getByRole('status')).toContainText(`This looks like ${likeliest[0][0]}`)
    const bars = await page
      .getByRole('progressbar')
      .evaluateAll((all) => all.map((bar) => [bar.ariaLabel, (bar as HTMLProgressElement).value]))
    return { answers, likeliest, bars, trained }
  }
  const few = await tryWith(['cat', '</script><b>dog', 'mouse'])
  expect(few.bars).toEqual(few.answers)
  // Nobody reads a hundred bars, so the likeliest come first, and the others not at all.
  const many = await tryWith(Array.from({ length: 100 }, (_, i) => `thing ${i}`))
  expect(many.bars).toEqual(many.likeliest.slice(0, 12))

  await page.getByRole('button', { name: 'Draw' }).click()
  const paper = page.getByRole('img', { name: 'Paper to draw on' })
  await paper.click()
  const dot = await classify(many.trained, rasterizeStrokes([[[0.5, 0.5]]], 32))
  await expect(page.getByRole('status')).toContainText(
    `This looks like thing ${dot.indexOf(Math.max(...dot))}`,
  )
  const [first] = await page
    .getByRole('progressbar')
    .evaluateAll((all) => all.map((bar) => (bar as HTMLProgressElement).value))
  expect(first, 'a dot in the middle, as the lab draws it').toBeCloseTo(Math.max(...dot), 3)
  expect(problems).toEqual([])
})

test('the same page with a model of text writes what the lab would write, until it is stopped', async ({
  page,
  context,
}, info) => {
  // The model has learned nothing, so it writes babble. That shows as well that the page computes
  // like the lab.
  const trained = toTrainedModel(
    { dataset: 'speeches', model: 'gpt-tiny', classNames: [], imageSize: 32 },
    initialParameters(
      buildModel('gpt-tiny', { ...speeches, classes: speeches.classNames.length }),
      1,
    ),
  )
  const file = info.outputPath('speeches.html')
  const template = await readFile('dist/classifier.html', 'utf8')
  expect(template.length, 'the page brings only what it needs').toBeLessThan(300_000)
  await writeFile(file, writeClassifierPage(template, trained))
  let expected = ''
  for await (const character of continueText(trained, 'We must ', { temperature: 0 })) {
    expected += character
    if (expected.length >= 60) break
  }

  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  await context.setOffline(true)
  await page.goto(pathToFileURL(file).href)
  await expect(page).toHaveTitle('Presidents’ speeches: what comes next?')
  await expect(page.getByText(speeches.credit)).toBeVisible()
  const text = page.getByRole('textbox', { name: 'Text' })
  await text.fill('We must ')
  await page.getByRole('slider', { name: 'Temperature' }).fill('0')
  await page.getByRole('button', { name: 'Go on' }).click()
  await expect.poll(async () => (await text.inputValue()).length).toBeGreaterThan(100)
  await page.getByRole('button', { name: 'Stop' }).click()
  await expect(page.getByRole('status')).toHaveText(/^The model has written [\d,]+ characters\.$/)
  const written = await text.inputValue()
  // The page shows characters that nobody can see as U+FFFD.
  expect(written.slice(0, 68)).toBe(
    `We must ${expected.replace(/[^\P{C}\n]/gu, '\u{FFFD}')}`.slice(0, 68),
  )
  await page.getByRole('button', { name: 'Go on' }).click()
  await expect.poll(() => text.inputValue()).not.toBe(written)
  expect(await text.inputValue()).toContain(written)
  expect(problems).toEqual([])
})

test('the same page with the model of a table has a form, which gives the answers of the lab', async ({
  page,
  context,
}, info) => {
  const strange = '</script><img src=x>'
  const csv = (await (await exampleTables[0].loadFile()).text())
    .replace('smoker', strange)
    .replaceAll(',heart,', ',<b>heart,')
  const table = await readTable(new Blob([csv]), 'hospitals')
  const typed = await readTable(
    new Blob(['age,creatinine,diagnosis,admitted\n81,1.75,<b>heart,2024-03-01']),
    'typed',
  )
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('request', (request) =>
    request.url().startsWith('file:') && request.isNavigationRequest()
      ? null
      : problems.push(request.url()),
  )
  await context.setOffline(true)
  const status = page.getByRole('status')

  /**
   * Opens a page with a model that has learned nothing, and fills in the row.
   * @returns the lab's answer
   */
  const tryWith = async (label: string) => {
    const { layout } = agreeOnLayoutLocally([table], { label, ignored: ['hospital'] })
    const config = parseRunConfig(buildTableRecipe(layout, 1))
    const trained = toTrainedModel(
      config,
      initialParameters(buildTrainedModel({ ...config, ...resolveInputFormat(config) }), 1),
    ) as TableModel
    const file = info.outputPath(`${label}.html`)
    await writeFile(
      file,
      writeClassifierPage(await readFile('dist/classifier.html', 'utf8'), trained),
    )
    await page.goto(pathToFileURL(file).href)
    await expect(page.getByRole('heading')).toHaveText(`Predict ${label}`)
    await expect(page.getByText('From 0 of 26 fields')).toBeVisible()
    await page.getByLabel('diagnosis').selectOption('<b>heart')
    await page.getByLabel('admitted', { exact: true }).fill('2024-03-01')
    await page.getByRole('textbox', { name: 'age' }).fill('81')
    await page.getByLabel('creatinine').fill('1,75')
    await page.keyboard.press('Enter')
    await expect(page.getByText('From 4 of 26 fields')).toBeVisible()
    const [answer] = await predictTableRows(trained, typed)
    return { layout, answer }
  }

  const { layout, answer } = await tryWith('days in hospital')
  await expect(status).toHaveText(
    `About ${'number' in answer && roundPrediction(answer.number, layout)}`,
  )
  await expect(page.getByRole('progressbar')).toHaveCount(0)

  await page.setViewportSize({ width: 390, height: 700 })
  const ofClass = await tryWith('readmitted')
  const probabilities = await page
    .getByRole('progressbar')
    .evaluateAll((all) => all.map((bar) => (bar as HTMLProgressElement).value))
  expect({ probabilities }).toEqual(ofClass.answer)
  await expect(page.getByLabel(strange)).toBeVisible()

  await page.getByLabel('medicines').fill('many')
  await expect(status).toHaveText('Correct medicines to get an answer.')
  await expect(status, 'the answer stays in sight below a long form').toBeInViewport()
  await expect(page.getByLabel('medicines')).toHaveAccessibleDescription(/"many"; allowed: numbers/)
  await page.getByLabel('medicines').fill('600')
  await expect(page.getByLabel('medicines')).toHaveAccessibleDescription(/far from the mean/)
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
  expect(await violations(page)).toEqual([])

  await page.getByRole('button', { name: 'Empty all fields' }).click()
  await expect(page.getByText('From 0 of 26 fields')).toBeVisible()
  expect(problems).toEqual([])
})
