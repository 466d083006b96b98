import { execFile } from 'node:child_process'
import { mkdir, readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { type Browser, chromium, expect, type Page, test } from '@playwright/test'
import { chromiumFlags, findChromium, gpuFlags } from '../setup/chromium.mjs'
import { startServer } from '../src/cli/server/server.ts'
import { launchChromium } from '../src/cli/system/chromium.ts'
import { launch, launchOptions, openCluster } from '../src/cli/tabs/open-cluster.ts'
import { openTabs } from '../src/cli/tabs/pages.ts'
import { TabCluster } from '../src/cli/tabs/tab-cluster.ts'
import { ConfigError, parseChoices, resolveConfig } from '../src/engine/index.ts'
import { root, runLab } from './command-line.ts'
import { Tab } from './lab-fixture.ts'

const tiny = {
  steps: 10,
  trainImages: 200,
  testImages: 20,
  batchSize: 4,
  evaluateEvery: 5,
  algorithm: 'd-sum',
  backend: 'simd',
}
const tinyFlags = '--workers 2 --steps 2 --train-images 80 --test-images 10 --batch-size 2'.split(
  ' ',
)
const example = path.join(root, 'examples/playwright.mjs')

const isServed = (url: string) => fetch(url).then(Boolean, () => false)
const isPng = (file: Buffer) => file.subarray(1, 4).toString() === 'PNG'

test('the example trains, takes a screenshot and ends by itself, and the manual shows it as it is', async () => {
  const cwd = test.info().outputPath()
  await mkdir(cwd, { recursive: true })
  const { stdout } = await promisify(execFile)(process.execPath, [example], {
    cwd,
    timeout: 500_000,
  })
  expect(stdout).toMatch(
    /^step 20: .* 0\.\d+\nstep 40: .* 0\.\d+\nfinished: the averaged model has 0\.\d+, after [1-9]\d+ bytes\n$/,
  )
  expect(isPng(await readFile(path.join(cwd, 'dashboard.png')))).toBe(true)
  expect(await readFile(path.join(root, 'docs/guides/playwright.md'), 'utf8')).toContain(
    await readFile(example, 'utf8'),
  )
})

test('a cluster trains again and again, also after a run was refused or left, and leaves nothing open', async ({
  browser,
}) => {
  const contexts = browser.contexts().length
  const cluster = await openCluster(browser, { tabs: 2 })
  try {
    const run = cluster.train(tiny)
    const steps: number[][] = [[], []]
    for await (const event of run) if (event.type === 'step') steps[event.rank].push(event.step)
    const { summary, model } = await run
    expect(steps).toEqual(Array(2).fill([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]))
    expect(summary).toMatchObject({
      status: 'finished',
      simulated: false,
      config: { workers: 2, algorithm: { id: 'd-sum' } },
    })
    expect(await cluster.pages[0].evaluate(() => window.lab.summary()?.config)).toEqual(
      summary.config,
    )
    const prediction = await model?.predict({
      width: 32,
      height: 32,
      data: new Uint8Array(3 * 32 * 32),
    })
    expect(Object.keys(prediction?.probabilities ?? {})).toHaveLength(10)

    await expect(cluster.train({ workers: 3 })).rejects.toThrow(
      'workers: got 3; allowed: 2, one for each tab',
    )
    await expect(cluster.train({ model: 'vgg' })).rejects.toThrow(/model: got "vgg"; allowed: /)
    await expect(cluster.train({ dataset: 'own' })).rejects.toThrow(ConfigError)
    const left = cluster.train({ ...tiny, steps: 100_000 })
    for await (const event of left) if (event.type === 'step') break

    await expect(
      cluster.train(tiny, { onEvaluation: () => Promise.reject(new Error('my mistake')) }),
    ).rejects.toThrow(/^my mistake$/)
    const settings: Record<string, unknown> = { ...tiny }
    const hooked = cluster.train(settings, {
      out: test.info().outputPath('results'),
      onEvaluation: ({ step, workers }) => ({ seen: 100 * step + workers.length }),
    })
    settings.seed = 7
    const [again, other] = await Promise.all([hooked, cluster.train(settings)])
    expect(again.rows).toMatchObject([
      { step: 8, seen: 802 },
      { step: 10, seen: 1002, accuracy: summary.accuracy?.averaged },
    ])
    const folder = String(again.folder)
    expect(await readdir(folder)).toEqual([
      'config.json',
      'dashboard.png',
      'metrics.jsonl',
      'model.safetensors',
      'saved-run.npz',
      'summary.json',
      'workers.csv',
    ])
    const [page] = cluster.pages
    await page.getByRole('tab', { name: 'Runs' }).click()
    const metrics = (await readFile(path.join(folder, 'metrics.jsonl'), 'utf8')).replace(
      again.summary.run,
      'copy',
    )
    await page
      .locator('input[type=file]')
      .first()
      .setInputFiles({
        name: 'metrics.jsonl',
        mimeType: 'text/plain',
        buffer: Buffer.from(metrics),
      })
    await expect(
      page.getByRole('region', { name: 'Own metrics' }).locator('.chart-lines path[d^="M"]'),
    ).toHaveCount(1)
    await expect(left).rejects.toThrow('the loop over this run was left')
    expect(again.summary.run).not.toBe(summary.run)
    expect(again.summary.parametersSha256).toBe(summary.parametersSha256)
    expect(again.summary.sentBytes.payload).toBe(summary.sentBytes.payload)
    expect(other.summary.status).toBe('finished')
    expect(other.summary.parametersSha256).not.toBe(summary.parametersSha256)

    expect(await isServed(cluster.url)).toBe(true)
    const closeWhileTraining = async () => {
      for await (const _ of cluster.train({ ...tiny, steps: 100_000 }))
        await cluster[Symbol.asyncDispose]()
    }
    await expect(closeWhileTraining()).rejects.toThrow('the cluster has been closed')
  } finally {
    await cluster.close()
  }
  expect(cluster.pages).toEqual([])
  expect(browser.contexts()).toHaveLength(contexts)
  expect(await isServed(cluster.url)).toBe(false)
  await expect(cluster.train(tiny)).rejects.toThrow('the cluster has been closed')
})

test('tabs that train without drawing, as in a headless `lab run`, draw the run for a screenshot', async ({
  browser,
}) => {
  const cluster = await TabCluster.open(browser, { count: 1, drawnCount: 0, offersBackbone: false })
  try {
    const { config } = resolveConfig(parseChoices({ ...tiny, workers: 1 }))
    await cluster.train(config, { onEvent() {}, signal: new AbortController().signal })
    const lines = cluster.pages[0].locator('.chart-lines')
    await expect(lines).toHaveCount(0)
    await cluster.screenshot()
    await expect(lines.first()).toBeAttached()
  } finally {
    await cluster.close()
  }
})

test('a script’s summary has the tab that has joined its run, as the page’s summary does', async ({
  browser,
}) => {
  const cluster = await openCluster(browser, { tabs: 2 })
  try {
    const first = new Tab(cluster.pages[0])
    await first.slowDown(2_000)
    const run = cluster.train({ ...tiny, steps: 100, evaluateEvery: 50 })
    await first.waitForStep(1)
    const beside = cluster.pages
    await openTabs(first.page.context(), cluster.url, {
      count: 1,
      drawnCount: 0,
      existingPages: beside,
    })
    await expect.poll(async () => (await first.state()).run?.workers).toBe(3)
    await first.slowDown(0)
    const { summary } = await run
    expect(summary.workers).toMatchObject(Array(3).fill({ backend: 'simd', steps: 100 }))
    const ofPage = await first.summary()
    expect(ofPage?.workers[2].sentBytes.payload).toBeGreaterThan(0)
    expect(summary.workers).toEqual(ofPage?.workers)
    expect(summary.sentBytes).toEqual(ofPage?.sentBytes)
  } finally {
    await cluster.close()
  }
})

test('a cluster uses a lab that is running, and leaves it running', async ({ browser }) => {
  const contexts = browser.contexts().length
  const server = await startServer()
  try {
    await expect(openCluster(browser, { lab: `${server.url}elsewhere/` })).rejects.toThrow(
      /could not load .*HTTP 404/,
    )
    const cluster = await openCluster(browser, { tabs: 2, lab: server.url })
    expect(cluster.pages[0].url()).toContain(server.url)
    // Tensors leave the tabs without the cluster's own server, and a lost worker leaves no gap.
    const { rows } = await cluster.train(tiny, {
      async onEvaluation({ step, workers }) {
        if (step === 8) await cluster.pages[1].close()
        return { seen: workers.length }
      },
    })
    expect(rows).toMatchObject([
      { step: 8, workers: 2, seen: 2 },
      { step: 10, workers: 1, seen: 1 },
    ])
    // Weights reach the tab without the cluster's own server.
    const model = await readFile(path.join(root, 'src/extras/models/import/cases/mixed.good.onnx'))
    expect((await cluster.train({ ...tiny, model })).summary.status).toBe('finished')
    await cluster.close()
    expect(await isServed(server.url)).toBe(true)
  } finally {
    await server.close()
  }
  expect(browser.contexts()).toHaveLength(contexts)
})

test('wrong arguments are named, with what is allowed', async ({ browser }) => {
  const wrongOptions: [unknown, string][] = [
    [{ tabs: 0 }, 'tabs: got 0; allowed: whole numbers from 1 to 128'],
    [{ tabs: '2' }, 'tabs: got "2"; allowed: whole numbers'],
    [{ tabs: 2, drawnTabs: 3 }, 'drawnTabs: got 3; allowed: whole numbers from 1 to 2'],
    [{ workers: 2 }, 'options: got "workers"; allowed: tabs, lab, drawnTabs, signal'],
    [{ lab: 'garden' }, 'lab: got "garden"; allowed: the http or https address'],
    [{ signal: 5 }, 'signal: got 5; allowed: an AbortSignal'],
    [3, 'options: got 3; allowed: an object with tabs'],
  ]
  for (const [options, message] of wrongOptions)
    await expect(openCluster(browser, options as object)).rejects.toThrow(message)
  await expect(openCluster(undefined as unknown as Browser)).rejects.toThrow(
    'browser: got nothing; allowed: an open browser',
  )
  await expect(
    openCluster(browser, { signal: AbortSignal.abort(new Error('enough')) }),
  ).rejects.toThrow('enough')
  expect(() => launchOptions({ headless: true } as object)).toThrow(
    'options: got "headless"; allowed: headed, softwareGpu',
  )
  await expect(launch({ headed: 'yes' } as object)).rejects.toThrow(
    'headed: got "yes"; allowed: true, false',
  )
})

test('the flags for a GPU keep the features that Playwright sets', async () => {
  const server = await chromium.launchServer({
    executablePath: findChromium() ?? undefined,
    args: gpuFlags(),
    host: '127.0.0.1',
  })
  try {
    // Only the last of these switches counts, so it must name all that Playwright wants.
    for (const name of ['--enable-features=', '--disable-features=']) {
      const lists = server
        .process()
        .spawnargs.flatMap((flag) => (flag.startsWith(name) ? [flag.split(/[=,]/)] : []))
      expect(lists.at(-1)).toEqual(expect.arrayContaining(lists[0]))
    }
  } finally {
    await server.close()
  }
})

test('a Chromium with a failing first screenshot and a null first adapter is kept, and trains on WebGPU', async () => {
  test.skip(process.platform !== 'linux', 'only Linux gets Vulkan')
  // As an NVIDIA driver does without a display. The software adapter stands in for the GPU.
  const startedBrowsers: Browser[] = []
  let openedPages = 0
  let hasScreenshotFailed = false
  const injectFaults = async (page: Page) => {
    const { screenshot } = page
    page.screenshot = async (options) => {
      if (hasScreenshotFailed) return screenshot.call(page, options)
      hasScreenshotFailed = true
      throw new Error('kTransientFailure: Failed to send GpuControl.CreateCommandBuffer')
    }
    await page.addInitScript((isFirstPage) => {
      Object.defineProperty(GPUAdapterInfo.prototype, 'isFallbackAdapter', { value: false })
      if (isFirstPage) navigator.gpu.requestAdapter = async () => null
    }, openedPages++ === 0)
    return page
  }
  const launchAsUsual = chromium.launch
  chromium.launch = async (options) => {
    // The flags of the software adapter work whatever Vulkan drivers this machine has.
    const started = await launchAsUsual.call(chromium, { ...options, args: chromiumFlags })
    const { newPage } = started
    started.newPage = () => newPage.call(started).then(injectFaults)
    startedBrowsers.push(started)
    return started
  }
  const browser = await launchChromium(
    {},
    { options: { ...launchOptions(), args: gpuFlags() } },
  ).finally(() => {
    chromium.launch = launchAsUsual
  })
  try {
    expect(startedBrowsers).toHaveLength(1)
    expect(openedPages).toBe(2)
    const cluster = await openCluster(browser, { tabs: 1 })
    try {
      const { summary } = await cluster.train({ ...tiny, steps: 2, backend: 'wgsl' })
      expect(summary).toMatchObject({
        status: 'finished',
        workers: [{ backend: 'wgsl', adapter: expect.any(String) }],
      })
    } finally {
      await cluster.close()
    }
  } finally {
    await browser.close()
  }
})

test('a Chromium whose GPU process never answers is replaced by one that draws', async () => {
  test.skip(process.platform !== 'linux', 'only Linux gets Vulkan')
  // This makes the GPU process wait for a debugger.
  const browser = await launchChromium(
    {},
    { options: { ...launchOptions(), args: [...gpuFlags(), '--gpu-startup-dialog'] } },
  )
  try {
    expect(isPng(await (await browser.newPage()).screenshot())).toBe(true)
  } finally {
    await browser.close()
  }
})

test('the results of autotuning outlive a cluster', async ({ browser }) => {
  const tuning = { ofTest: { measuredAtMs: Date.now() } }
  const first = await openCluster(browser, { tabs: 1 })
  await first.pages[0].evaluate((found) => window.lab.tunings(found), tuning)
  await first.train({ ...tiny, steps: 2 }).finally(() => first.close())
  const second = await openCluster(browser, { tabs: 1 })
  await second.train({ ...tiny, steps: 2 })
  expect(
    await second.pages[0].evaluate(() => window.lab.tunings()).finally(() => second.close()),
  ).toMatchObject(tuning)
})

test('only Linux gets flags for Vulkan, and no system is forced to the software adapter', () => {
  for (const platform of ['linux', 'darwin', 'win32'] as const) {
    const flags = gpuFlags({ platform })
    expect(flags).toContain('--enable-gpu')
    expect(flags.includes('--use-angle=vulkan')).toBe(platform === 'linux')
    expect(flags.includes('--force-high-performance-gpu')).toBe(platform === 'win32')
    expect(flags.includes('--disable-gpu-compositing')).toBe(platform === 'linux')
    expect(flags.join()).not.toMatch(/swiftshader|disable-dawn-features/)
  }
  expect(gpuFlags({ platform: 'linux', headed: true })).not.toContain('--disable-vulkan-surface')
  expect(gpuFlags({ env: { TABSWARM_NVIDIA_F16: '1' } })).toContain(
    '--enable-dawn-features=vulkan_enable_f16_on_nvidia',
  )
})

test('lab run says what each tab computes with, and auto passes over the software adapter', async () => {
  const out = test.info().outputPath('results')
  const { code, output, errors } = await runLab(
    'run',
    ...tinyFlags,
    '--software-gpu',
    '--json',
    '--out',
    out,
  )
  expect(code, errors).toBe(0)
  for (const rank of [0, 1])
    expect(errors).toContain(
      `run: worker ${rank}: backend simd, WebGPU adapter google swiftshader (software)\n`,
    )
  expect(errors.indexOf('run: worker 1')).toBeLessThan(errors.indexOf('run: training'))
  expect(JSON.parse(output).status).toBe('finished')
  const [folder] = await readdir(out)
  expect(await readdir(path.join(out, folder))).toEqual(
    expect.arrayContaining(['dashboard.png', 'model.safetensors']),
  )
})

test('lab run --headed says that it needs a display', async () => {
  test.skip(process.platform !== 'linux', 'other systems always have one')
  const env = { ...process.env, DISPLAY: '', WAYLAND_DISPLAY: '' }
  await expect(
    promisify(execFile)(process.execPath, ['scripts/lab.mjs', 'run', '--headed'], {
      cwd: root,
      env,
    }),
  ).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--headed: needs a display'),
  })
})
