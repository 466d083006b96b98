/*
 * Starts Chromium for the commands, and provides its launch options to other programs. Chromium's
 * flags are defined in setup/chromium.mjs.
 */

import { tmpdir } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright'
import { chromiumFlags, findChromium, gpuFlags, mayHaveGpu } from '../../../setup/chromium.mjs'
import { ConfigError, getErrorMessage } from '../../engine/index.ts'
import type { BrowserChoice, LaunchOptions } from '../../library/playwright.d.ts'

export const SOFTWARE_GPU_HELP = "give WebGPU Chromium's software adapter, even if there is a GPU"

/** How long to wait for a first result from the GPU, which normally takes about a second. */
const GPU_PROBE_TIMEOUT_MS = 15_000
/** While Chromium restarts its GPU process, pages get no adapter. */
const GPU_PROBE_RETRY = { attempts: 5, delayMs: 500 }

/** No Chromium could be started. */
class ChromiumError extends Error {
  readonly kind = 'chromium'
}

/**
 * Makes sure that a window can be opened. Only Linux is ever without a display.
 * @throws ConfigError that names `field`, the option that asks for a window
 */
export function checkDisplay(field: string): void {
  if (process.platform !== 'linux' || process.env.DISPLAY || process.env.WAYLAND_DISPLAY) return
  const message =
    'needs a display, but neither DISPLAY nor WAYLAND_DISPLAY is set; leave it out, or put xvfb-run before the command'
  throw new ConfigError([{ field, message }])
}

/**
 * Returns the options of `chromium.launch` for a browser that trains.
 * @throws ChromiumError, ConfigError
 */
export function getChromiumLaunchOptions({
  headed = false,
  softwareGpu = false,
}: BrowserChoice): LaunchOptions {
  if (headed) checkDisplay('headed')
  const executablePath = findChromium()
  if (!executablePath)
    throw new ChromiumError(
      'no Chromium or Chrome was found; install one, or set TABSWARM_CHROMIUM to its executable',
    )
  return {
    executablePath,
    headless: !headed,
    args: softwareGpu || !mayHaveGpu() ? [...chromiumFlags] : gpuFlags({ headed }),
  }
}

/**
 * Starts Chromium for training: headless and on the GPU, unless `choice` says otherwise.
 * @param options.outlivesSignals whether the browser stays open after Ctrl-C, so that the caller
 * can save results before closing it
 * @throws ChromiumError
 */
export async function launchChromium(
  choice: BrowserChoice = {},
  { outlivesSignals = false, options = getChromiumLaunchOptions(choice) } = {},
): Promise<Browser> {
  const browser = await launch(options, outlivesSignals)
  // Only the flags for Vulkan can leave Chromium without any working adapter.
  if (!options.args.includes('--use-angle=vulkan')) return browser
  // With some drivers, such as Debian 12's lavapipe, Chromium tries to reach its GPU process
  // without end.
  const problem = await Promise.race([
    findGpuProblem(browser),
    sleep(GPU_PROBE_TIMEOUT_MS, `gives no answer within ${GPU_PROBE_TIMEOUT_MS / 1_000} s`, {
      ref: false,
    }),
  ])
  if (problem === null) return browser
  console.error(
    `With this machine’s Vulkan driver, WebGPU ${problem}, so Chromium starts again without the GPU. --software-gpu saves this wait.`,
  )
  await browser.close()
  return launch({ ...options, args: [...chromiumFlags] }, outlivesSignals)
}

/** Resolves with null as soon as a hardware adapter computes, or else with the last problem. */
async function findGpuProblem(browser: Browser): Promise<string | null> {
  for (let attempt = 1; ; attempt++) {
    const problem = await probeInNewPage(browser).catch(
      (error) => `fails (${getErrorMessage(error).split('\n')[0]})`,
    )
    if (problem === null || attempt === GPU_PROBE_RETRY.attempts) return problem
    await sleep(GPU_PROBE_RETRY.delayMs, null, { ref: false })
  }
}

async function probeInNewPage(browser: Browser): Promise<string | null> {
  const page = await browser.newPage()
  try {
    // WebGPU needs a secure context, which a blank page is not. No request leaves the browser.
    await page.route('**/*', (route) => route.fulfill({ contentType: 'text/html', body: '' }))
    await page.goto('http://localhost/')
    return await page.evaluate(probeGpu)
  } finally {
    await page.close()
  }
}

/**
 * Runs one shader, and returns what went wrong, or null. Playwright sends this function to a page,
 * so it can use nothing else of this file.
 */
async function probeGpu(): Promise<string | null> {
  const options = { powerPreference: 'high-performance' } as const
  const adapter =
    (await navigator.gpu.requestAdapter(options)) ??
    (await navigator.gpu.requestAdapter({ ...options, featureLevel: 'compatibility' }))
  if (!adapter) return 'has no adapter'
  if (adapter.info.isFallbackAdapter) return 'has only a software adapter'
  const device = await adapter.requestDevice()
  const { STORAGE, COPY_SRC, COPY_DST, MAP_READ } = GPUBufferUsage
  const result = device.createBuffer({ size: 4, usage: STORAGE | COPY_SRC })
  const readBack = device.createBuffer({ size: 4, usage: COPY_DST | MAP_READ })
  const code = `@group(0) @binding(0) var<storage, read_write> result: u32;
    @compute @workgroup_size(1) fn main() { result += 42; }`
  const pipeline = await device.createComputePipelineAsync({
    layout: 'auto',
    compute: { module: device.createShaderModule({ code }) },
  })
  const entries = [{ binding: 0, resource: { buffer: result } }]
  const encoder = device.createCommandEncoder()
  const pass = encoder.beginComputePass()
  pass.setPipeline(pipeline)
  pass.setBindGroup(0, device.createBindGroup({ layout: pipeline.getBindGroupLayout(0), entries }))
  pass.dispatchWorkgroups(1)
  pass.end()
  encoder.copyBufferToBuffer(result, 0, readBack, 0, 4)
  device.queue.submit([encoder.finish()])
  await readBack.mapAsync(GPUMapMode.READ)
  return new Uint32Array(readBack.getMappedRange())[0] === 42 ? null : 'computes a wrong result'
}

/** Chromium puts a socket there, whose path of 45 more bytes may have at most 107. */
const hasLongTemporaryFolder = () =>
  process.platform === 'linux' && Buffer.byteLength(tmpdir()) > 62

async function launch(options: LaunchOptions, outlivesSignals: boolean): Promise<Browser> {
  // Playwright is slow to load, and most commands do without it.
  const { chromium } = await import('playwright')
  try {
    return await chromium.launch({
      ...options,
      ...(hasLongTemporaryFolder() && { env: { ...process.env, TMPDIR: '/tmp' } }),
      handleSIGINT: !outlivesSignals,
      handleSIGTERM: !outlivesSignals,
      handleSIGHUP: !outlivesSignals,
    })
  } catch (cause) {
    const advice = !options.headless
      ? 'check that the display can be reached, or leave out --headed'
      : 'install Chromium or Chrome, or set TABSWARM_CHROMIUM to its executable'
    const said = [...getErrorMessage(cause).matchAll(/\[err\] (.*(?:FATAL|error).*)/g)][0]?.[1]
    throw new ChromiumError(
      `${options.executablePath} did not start as a browser; ${advice}${said ? `. It said: ${said}` : ''}`,
      {
        cause,
      },
    )
  }
}
