/*
 * Starts Chromium for the commands, and provides its launch options to other programs. Chromium's
 * flags are defined in setup/chromium.mjs.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser } from 'playwright'
import { chromiumFlags, findChromium, gpuFlags, mayHaveGpu } from '../../../setup/chromium.mjs'
import { ConfigError } from '../../engine/index.ts'
import type { BrowserChoice, LaunchOptions } from '../../library/playwright.d.ts'

export const SOFTWARE_GPU_HELP = "give WebGPU Chromium's software adapter, even if there is a GPU"

/** How long to wait for Chromium to draw a blank page, which normally takes less than a second. */
const FIRST_FRAME_TIMEOUT_MS = 10_000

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
  const usesVulkan = options.args.includes('--use-angle=vulkan')
  if (!usesVulkan || (await canDrawPage(browser))) return browser
  console.error(
    'Chromium hangs on this machine’s Vulkan driver, so it starts again without the GPU. --software-gpu saves this wait.',
  )
  await browser.close()
  return launch({ ...options, args: [...chromiumFlags] }, outlivesSignals)
}

/**
 * Whether the browser can draw a page. With some drivers, such as Debian 12's lavapipe, Chromium
 * tries to reach its GPU process without end, and never falls back.
 */
async function canDrawPage(browser: Browser): Promise<boolean> {
  const drawing = browser.newPage().then(async (page) => {
    await page.screenshot()
    await page.close()
    return true
  })
  return Promise.race([
    drawing.catch(() => false),
    sleep(FIRST_FRAME_TIMEOUT_MS, false, { ref: false }),
  ])
}

async function launch(options: LaunchOptions, outlivesSignals: boolean): Promise<Browser> {
  // Playwright is slow to load, and most commands do without it.
  const { chromium } = await import('playwright')
  try {
    return await chromium.launch({
      ...options,
      handleSIGINT: !outlivesSignals,
      handleSIGTERM: !outlivesSignals,
      handleSIGHUP: !outlivesSignals,
    })
  } catch (cause) {
    const advice = !options.headless
      ? 'check that the display can be reached, or leave out --headed'
      : 'install Chromium or Chrome, or set TABSWARM_CHROMIUM to its executable'
    throw new ChromiumError(`${options.executablePath} did not start as a browser; ${advice}`, {
      cause,
    })
  }
}
