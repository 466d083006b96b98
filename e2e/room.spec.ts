// What several tabs of one room do together: they meet, train, and pay for it in bytes.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { formatBytes } from '../src/app/base/format.ts'
import type { AutomationLink } from '../src/cluster/tab/automation.ts'
import { type PayloadByKind, payloadKinds, type RunConfigInput } from '../src/engine/index.ts'
import { totalBytes } from '../src/p2p/index.ts'
import { startLab } from './command-line.ts'
import { expectSameInNode } from './in-node.ts'
import { expect, quickRun, shareRoom, Tab, test } from './lab-fixture.ts'

/** The largest relative difference that is allowed between the ledger and the browser's count. */
const TOLERANCE = 0.03

const base: RunConfigInput = {
  ...quickRun,
  steps: 6,
  evaluateEvery: 3,
  topology: 'chain',
  backend: 'simd',
}
const tabs = shareRoom(3, { watched: 2 })
/** Lets a tab start a run, and waits until all have finished it. */
async function train(starter: Tab, run: RunConfigInput): Promise<void> {
  await tabs[0].showsNextRun(() => starter.start(run))
  await allFinish()
}

/** The host comes first: when it has finished, the others no longer show the run before. */
async function allFinish(): Promise<void> {
  for (const tab of tabs) await tab.waitForPhase('finished')
}

const labAddress = () => new URL('/', tabs[0].page.url()).href

// This test comes first, because later on all tabs have channels to each other anyway.
test('where all is well, “Connections” says how each tab is reached, by keyboard too', async () => {
  const [, second, third] = tabs
  const question = 'Why can’t we connect?'
  await second.page.bringToFront()
  await second.page.getByRole('button', { name: 'Details' }).press('Enter')
  const why = second.page
    .getByRole('region', { name: 'Swarm' })
    .getByRole('button', { name: 'Connections' })
  await why.focus()
  await second.page.keyboard.press('Enter')
  const dialog = second.page.getByRole('dialog', { name: question })
  await expect(
    dialog.getByText('Only tabs on this computer can join: the lab was started for it alone.'),
  ).toBeVisible()
  // Opening the dialog connects this tab to all others. Before, it only had a channel to the host.
  await expect(dialog.getByText('Connected directly.')).toHaveCount(2)
  await expect(dialog.getByRole('listitem').filter({ hasText: 'Tab 3' }).first()).toContainText(
    'ms round trip',
  )
  expect(await third.links()).toHaveLength(2)
  await second.page.keyboard.press('Escape')
  await expect(dialog).toBeHidden()
  await expect(why).toBeFocused()
  await expect.poll(async () => (await third.links()).length).toBe(1)
})

test('tabs train together, every dashboard shows all workers, and tells the bytes by kind and link, also without a mouse', async () => {
  const [first, second, third] = tabs
  expect((await first.state()).room.members.map((member) => member.host)).toEqual([
    true,
    false,
    false,
  ])
  // Any tab can start a run. Here it is one that is not host. The vectors are so long that they are
  // sent in several parts.
  await train(third, {
    ...base,
    model: 'cnn',
    algorithm: { id: 'gt-dsum', localSteps: 3, momentumChanges: 'each-step' },
  })
  const summaries = await Promise.all(tabs.map((tab) => tab.summary()))
  for (const summary of summaries) {
    expect(summary).toMatchObject({ schema: 'tabswarm/summary/1', status: 'finished', steps: 6 })
    expect(summary?.workers).toHaveLength(3)
    expect(summary?.accuracy).toEqual(summaries[0]?.accuracy)
    expect(summary?.parametersSha256).toBe(summaries[0]?.parametersSha256)
  }
  for (const tab of tabs) {
    const steps = (await tab.metrics()).filter((event) => event.type === 'step')
    for (const rank of [0, 1, 2])
      expect(steps.filter((event) => event.rank === rank)).toHaveLength(6)
  }
  // In two rounds, each of the four directed links of a chain carries three vectors of 66,730
  // parameters of 4 bytes.
  const each = 4 * 2 * 66_730 * 4
  const { payload, byKind } = summaries[0]?.sentBytes ?? {}
  expect(byKind).toMatchObject({ model: each, momentum: each, tracker: each })
  expect(payload).toBe(3 * each)
  const { members } = (await first.state()).room
  const paidFor = (await first.links()).filter((link) => link.sent.payload > 0)
  expect(
    members.filter(({ id }) => paidFor.some(({ peer }) => peer === id)).map(({ name }) => name),
  ).toEqual(['Tab 2'])
  await expectSameInNode(first, 'gradient tracking')

  const { page } = first
  await page.bringToFront()
  await expect(
    page.getByText('models 711.8 kB, momentum 711.8 kB, trackers 711.8 kB, headers '),
  ).toBeVisible()
  const communication = page.getByRole('region', { name: 'Communication' })
  const { framing = 0, control = 0 } = summaries[0]?.sentBytes ?? {}
  await expect(communication.getByRole('listitem')).toHaveText([
    ...['models', 'momentum', 'trackers'].map((kind) => `${kind} ${formatBytes(each / 3)}`),
    `header overhead ${formatBytes(Math.round(framing / 3))}`,
    `control overhead ${formatBytes(Math.round(control / 3))}`,
    'no compression',
  ])
  await expect(communication).toContainText(
    /One step .+ msupload [\d.]+ [kM]B\/s computing .+ % coding .+ % waiting .+ %/,
  )
  // The links show what the channels have counted, and that is what the browser has counted.
  const [{ sent, received }] = paidFor
  const onLink = formatBytes(sent.payload + received.payload)
  await expect(page.locator('.link-label')).toHaveText([onLink, onLink])
  await expect
    .poll(async () => Math.max(...(await first.links()).flatMap(differences)))
    .toBeLessThan(0.001)
  await page.getByRole('button', { name: 'Details' }).press('Enter')
  await page.getByText('Bytes between this tab and the others').press('Enter')
  for (const way of ['to', 'from']) {
    const cells = page.getByRole('row', { name: new RegExp(`^${way} Tab 2`) }).getByRole('cell')
    await expect(cells.first()).toHaveText('1.6 MB')
  }
  // A link in the drawing shows its bytes when it is focused with the keyboard.
  const link = `You and Tab 2: ${formatBytes(sent.payload)} sent, ${formatBytes(received.payload)} received`
  await page.getByRole('img', { name: link }).focus()
  await expect(page.getByRole('region', { name: 'Swarm' }).getByText(link)).toBeVisible()

  // Images and predictions stay in their tab, so each tab only shows those of its own worker.
  const own = await Promise.all(
    [first, second].map(async ({ page }) => {
      await page.getByRole('tab', { name: 'Predictions' }).click()
      await expect(page.getByLabel('Whose predictions')).toHaveCount(0)
      return page.getByRole('heading', { name: /^Images of / }).textContent()
    }),
  )
  expect(own[0]).not.toBe(own[1])
  await page.getByRole('tab', { name: 'Workers' }).click()
  await expect(page.getByRole('region', { name: 'Where the time goes' })).toContainText(
    / \d+ % of the time/,
  )
})

test('a rule that is typed in one tab trains in all, and its link brings it to somebody else', async ({
  browser,
}) => {
  const [, second, third] = tabs
  const { page } = second
  await page.bringToFront()
  await page.getByRole('tab', { name: 'Update rule' }).click()
  await page.getByRole('button', { name: 'Change this rule' }).click()
  const editor = page.getByRole('tabpanel').getByRole('textbox', { name: 'What each worker does' })
  await expect(editor).toBeFocused()
  await editor.fill('u = beta u + g\nx = mix(x) - eta (u - c)\nc = mix(c - v) + u\nbeta = 0.8')
  await expect(page.getByRole('tabpanel').getByText('Line 3: “v” has no value.')).toBeVisible()
  const rule = 'u = beta u + g\nx = mix(x) - eta (u - c)\nc = mix(c - u) + u\nbeta = 0.8'
  await editor.fill(rule)
  await expect(
    page.getByRole('tabpanel').getByText('2 vectors after every step, to every neighbor.'),
  ).toBeVisible()

  // The address follows the form a moment later.
  await expect(page).toHaveURL(/mix%28c\+-\+u%29/)
  const link = page.url()

  await train(third, { ...base, algorithm: { id: 'own-rule', rule } })
  const typed = await Promise.all(tabs.map((tab) => tab.summary()))
  await expectSameInNode(third, 'a typed rule')
  await train(third, { ...base, algorithm: { id: 'momentum-tracking', beta: 0.8 } })
  const builtIn = await third.summary()
  for (const summary of typed) expect(summary?.parametersSha256).toBe(typed[0]?.parametersSha256)
  expect(typed[0]?.sentBytes.payload).toBe(builtIn?.sentBytes.payload)

  const visitor = await browser.newPage()
  await visitor.goto(link)
  await visitor.getByRole('tab', { name: 'Update rule' }).click()
  await expect(
    visitor.getByRole('tabpanel').getByRole('textbox', { name: 'What each worker does' }),
  ).toHaveValue(rule)
  await visitor.close()
})

const exchanges: Record<string, RunConfigInput> = {
  'sparse all-gather': { algorithm: { id: 'gmc' }, compressor: { id: 'top-k', ratio: 0.02 } },
  'averages behind masks': {
    algorithm: { id: 'pr-sgd-m', localSteps: 2 },
    privacy: { id: 'secure-aggregation' },
  },
  'sums of many clients': {
    algorithm: { id: 'scaffold' },
    clients: 40,
    clientsPerRound: 9,
    localEpochs: 2,
  },
  'direct links over skewed shards': {
    links: 'direct',
    algorithm: { id: 'd-sum', localSteps: 3 },
    partition: 'dirichlet',
    alpha: 0.05,
  },
}

test('tabs and Node agree to the last bit for each kind of exchange, and the ledger of every link with the browser’s own statistics @core', async () => {
  for (const [what, change] of Object.entries(exchanges)) {
    const before = await Promise.all(tabs.map(paid))
    await train(tabs[1], { ...base, ...change })
    await expectSameInNode(tabs[0], what)
    // The worker counts the bytes that its exchange sends, and the page those that its links carry.
    // Both must agree.
    const isDirect = change.links === 'direct'
    const workers = (await tabs[0].summary())?.workers ?? []
    for (const [rank, tab] of tabs.entries()) {
      const { webRtc, direct } = await paid(tab)
      const throughWebRtc = Object.fromEntries(
        payloadKinds.map((kind) => [kind, webRtc[kind] - before[rank].webRtc[kind]]),
      )
      expect(isDirect ? direct : throughWebRtc, what).toEqual(workers[rank].sentBytes.byKind)
      if (isDirect) expect(sum(Object.values(throughWebRtc)), what).toBe(0)
    }
  }
  for (const tab of tabs) {
    for (const difference of (await tab.links()).flatMap(differences))
      expect(difference).toBeLessThanOrEqual(TOLERANCE)
    // Once all bytes have arrived, the two counts are equal.
    await expect.poll(async () => (await tab.links()).flatMap(differences)).toEqual([0, 0, 0, 0])
  }
})

test('noise is truly random in tabs, so two runs differ, but all tabs of a run still have the same model', async () => {
  const hashes: (string | null | undefined)[] = []
  for (const tab of [tabs[0], tabs[1]]) {
    await train(tab, {
      ...base,
      steps: 2,
      evaluateEvery: 2,
      algorithm: { id: 'dmsgd' },
      privacy: { id: 'secure-aggregation-and-dp' },
    })
    const summaries = await Promise.all(tabs.map((each) => each.summary()))
    expect(new Set(summaries.map((summary) => summary?.parametersSha256)).size).toBe(1)
    hashes.push(summaries[0]?.parametersSha256)
    expect(summaries[0]?.epsilon).toBeGreaterThan(0)
  }
  expect(hashes[0]).not.toBe(hashes[1])
  await tabs[0].page.getByRole('tab', { name: 'Charts' }).click()
  await expect(tabs[0].page.getByText('Privacy loss per image (ε)')).toBeVisible()
})

const engines: Record<string, RunConfigInput> = {
  'gradient tracking with momentum that stays': {
    algorithm: { id: 'gt-dsum', s: 1, momentumChanges: 'each-round' },
  },
  'sparse through a server': {
    algorithm: { id: 'def-a' },
    compressor: { id: 'sampled-top-k', ratio: 0.02 },
    aggregation: 'server',
  },
  'averages weighed by the number of images': {
    algorithm: { id: 'fedadam', localSteps: 2 },
    partition: 'dirichlet-uneven',
    featureSkew: 'rotation',
  },
  'workers of different speed': {
    algorithm: { id: 'fednova', localSteps: 3 },
    speedRatio: 3,
    partition: 'dirichlet-uneven',
  },
  'steps of AdamW': { algorithm: { id: 'diloco', localSteps: 2 }, optimizer: { id: 'adamw' } },
  'running statistics beside the model': {
    model: 'resnet20-bn',
    workers: 2,
    algorithm: { id: 'd-psgd' },
    steps: 1,
    testImages: 10,
  },
  attention: { model: 'vit', workers: 2, trainImages: 20, steps: 1, testImages: 10 },
  tfjs: { backend: 'wasm' },
}

test('what computes in a browser and in Node agrees to the last bit', async () => {
  const tab = tabs[2]
  for (const [what, change] of Object.entries(engines)) {
    await tab.showsNextRun(() => tab.start({ ...base, workers: 3, ...change }, { simulated: true }))
    await tab.waitForPhase('finished')
    await expectSameInNode(tab, what)
  }
})

test('a run that its host has saved goes on in as many tabs, and ends as it would have; any tab can pause, step and resume it', async () => {
  const [host, other, third] = tabs
  // The run must last long enough for the clicks below.
  await other.slowDown(500)
  await host.showsNextRun(() => host.start({ ...quickRun, backend: 'simd' }))
  await host.waitForStep(2)
  const file = test.info().outputPath('run.npz')
  await host.saveRun(file)
  // Saving pauses the run for a moment, which must not be mistaken for the pause below.
  await other.waitForStep(((await host.state()).run?.step ?? 0) + 1)
  await third.call('pause')
  await other.waitForPhase('paused')
  const paused = (await other.state()).run?.step ?? 0
  await other.call('stepRound')
  await host.waitForStep(paused + 1)
  await host.waitForPhase('paused')
  expect((await host.state()).run?.step).toBe(paused + 1)
  await other.slowDown(0)
  await third.call('resume')
  await allFinish()
  const { parametersSha256, accuracy } = (await host.summary()) ?? {}
  expect(await host.finishRun(file)).toMatchObject({
    status: 'finished',
    simulated: false,
    parametersSha256,
    accuracy,
  })
  await other.waitForPhase('finished')
  expect(await other.summary()).toMatchObject({ parametersSha256 })
  expect((await host.metrics()).filter((event) => event.type === 'step')).toHaveLength(3 * 30)
})

test('a tab that simulates is left out of what the room starts, and is stopped by nobody else', async () => {
  const [first, second, third] = tabs
  await third.showsNextRun(() =>
    third.start({ ...base, workers: 4, steps: 2_000, evaluateEvery: 0 }, { simulated: true }),
  )
  await third.waitForStep(1)
  await third.call('pause')
  await third.waitForPhase('paused')
  for (const { page } of [first, second]) await page.getByRole('tab', { name: 'Charts' }).click()
  for (const tab of [first, second])
    await expect(
      tab.page
        .getByRole('region', { name: 'Swarm' })
        .getByText('running its own simulated workers'),
    ).toHaveCount(1)
  await first.showsNextRun(() => second.start({ ...quickRun, steps: 5 }))
  await first.waitForPhase('finished')
  await second.waitForPhase('finished')
  expect(await first.summary()).toMatchObject({ simulated: false, config: { workers: 2 } })
  expect((await third.state()).run).toMatchObject({ simulated: true, phase: 'paused' })
  await third.call('stop')
  await third.waitForPhase('stopped')
  await first.start({ ...quickRun, steps: 5 })
  await third.waitForPhase('finished')
  expect(await third.summary()).toMatchObject({ simulated: false, config: { workers: 3 } })
})

test('a worker without a browser trains with tabs to the last bit, and after kill -9 comes back to its place in the run', async () => {
  const [tab] = tabs
  const args = [
    'worker',
    '--join',
    labAddress(),
    '--name',
    'gpu-box',
    '--state',
    test.info().outputPath('state'),
  ]
  const { child } = startLab(args)
  await expectInRoom(4)
  const row = tab.page.getByRole('listitem').filter({ hasText: 'gpu-box' })
  await tab.page.getByRole('button', { name: 'Details' }).click()
  await expect(row.getByText('no browser')).toBeVisible()
  await expect(row.getByText('simd')).toBeVisible()
  await train(tab, { ...base, topology: 'ring' })
  await expectSameInNode(tab, 'three tabs and a worker without a browser')

  await tab.slowDown(1_000)
  await tab.showsNextRun(() =>
    tab.start({ ...base, topology: 'ring', steps: 120, evaluateEvery: 0 }),
  )
  await tab.waitForStep(3)
  await kill(child)
  let log = ''
  const again = startLab(args, (errors) => {
    log = errors
  })
  await expect.poll(() => log).toContain('training, step ')
  await tab.slowDown(0)
  await allFinish()
  const summaries = await Promise.all(tabs.map((tab) => tab.summary()))
  // The worker has returned to its old place and did not get a fifth one.
  expect(summaries[0]?.workers.map(({ steps }) => steps)).toEqual([120, 120, 120, 120])
  expect(summaries[1]?.parametersSha256).toBe(summaries[0]?.parametersSha256)

  again.child.kill('SIGINT')
  const { code, errors } = await again.ended
  expect(code, errors).toBe(0)
  expect(errors).toContain('Left the room.')
  await expectInRoom(3)
})

test('only who can read the lab’s settings finds its lobby, and a web page from elsewhere reaches neither them nor the signaling', async () => {
  const [first] = tabs
  const context = first.page.context()
  const stranger = new Tab(await context.newPage())
  await stranger.page.route('**/tabswarm.json', (route) => route.fulfill({ json: {} }))
  await stranger.page.goto(labAddress())
  await expect.poll(() => stranger.memberCount()).toBe(1)
  expect((await stranger.state()).room.members).toHaveLength(1)
  await stranger.page.close()

  // This page has another origin, and no policy that limits its connections.
  const page = await context.newPage()
  await page.route('http://elsewhere.test/', (route) =>
    route.fulfill({ contentType: 'text/html', body: '<title>elsewhere</title>' }),
  )
  await page.goto('http://elsewhere.test/')
  const tried = await page.evaluate(async (lab) => {
    const socket = new WebSocket(
      `${lab.replace('http', 'ws')}peer/peerjs?key=peerjs&id=intruder&token=t&version=1`,
    )
    const opened = new Promise((resolve) => {
      socket.onopen = () => resolve('opened')
      socket.onerror = () => resolve('refused')
    })
    const read = fetch(`${lab}tabswarm.json`).then(
      () => 'read',
      () => 'refused',
    )
    return [await opened, await read]
  }, labAddress())
  expect(tried).toEqual(['refused', 'refused'])
  await page.close()
  expect((await first.state()).room.members).toHaveLength(3)
})

async function expectInRoom(count: number): Promise<void> {
  for (const tab of tabs) await expect.poll(() => tab.memberCount()).toBe(count)
}

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL')
  await once(child, 'exit')
}

/**
 * What a tab has sent through its channels in all runs so far, and directly to other tabs of its
 * browser in the last one.
 */
async function paid(tab: Tab): Promise<{ webRtc: PayloadByKind; direct: PayloadByKind }> {
  const links = await tab.links()
  const total = (of: (link: AutomationLink, kind: keyof PayloadByKind) => number) =>
    Object.fromEntries(
      payloadKinds.map((kind) => [kind, sum(links.map((link) => of(link, kind)))]),
    ) as unknown as PayloadByKind
  return {
    webRtc: total(({ sentByKind }, kind) => sentByKind[kind]),
    direct: total(({ direct }, kind) => direct?.sentByKind[kind] ?? 0),
  }
}

const sum = (values: number[]) => values.reduce((total, value) => total + value, 0)

/**
 * The relative differences between the ledger and the browser's count, for sent and received bytes.
 */
function differences({ sent, received, measured }: AutomationLink): number[] {
  if (!measured) throw new Error('the browser tells nothing about the channel')
  return [
    Math.abs(totalBytes(sent) - measured.sent) / measured.sent,
    Math.abs(totalBytes(received) - measured.received) / measured.received,
  ]
}
