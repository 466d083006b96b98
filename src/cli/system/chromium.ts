/* Starts Chromium for the commands, and tells other programs how to. scripts/chromium.mjs has the flags. */

import type { Browser } from 'playwright'
import { chromiumFlags, findChromium, gpuFlags, mayHaveGpu } from '../../../scripts/chromium.mjs'
import type { BrowserChoice, LaunchOptions } from '../../../scripts/playwright.d.mts'
import { ConfigError } from '../../engine/index.ts'

export const SOFTWARE_GPU_HELP = "give WebGPU Chromium's software adapter, even if there is a GPU"

/** No Chromium could be started. */
class ChromiumError extends Error {
  readonly kind = 'chromium'
}

/** Makes sure that a window can be opened. Only Linux is ever without a display. @throws ConfigError about `field` */
export function checkDisplay(field: string): void {
  if (process.platform !== 'linux' || process.env.DISPLAY || process.env.WAYLAND_DISPLAY) return
  const message = 'needs a display, but neither DISPLAY nor WAYLAND_DISPLAY is set; leave it out, or put xvfb-run before the command'
  throw new ConfigError([{ field, message }])
}

/** What `chromium.launch` needs for a browser that trains. @throws ChromiumError, ConfigError */
export function launchOptionsFor({ headed = false, softwareGpu = false }: BrowserChoice): LaunchOptions {
  if (headed) checkDisplay('headed')
  const executablePath = findChromium()
  if (!executablePath) throw new ChromiumError('no Chromium or Chrome was found; install one, or set TABSWARM_CHROMIUM to its executable')
  return { executablePath, headless: !headed, args: softwareGpu || !mayHaveGpu() ? [...chromiumFlags] : gpuFlags({ headed }) }
}

/**
 * Starts Chromium for training: headless and on the GPU, unless `choice` says otherwise.
 * @param options.outlivesSignals whether the browser stays open after Ctrl-C, so that the caller can save results before closing it
 * @throws ChromiumError
 */
export async function launchChromium(choice: BrowserChoice = {}, { outlivesSignals = false } = {}): Promise<Browser> {
  // Playwright is slow to load, and most commands do without it.
  const { chromium } = await import('playwright')
  const options = launchOptionsFor(choice)
  try {
    return await chromium.launch({ ...options, handleSIGINT: !outlivesSignals, handleSIGTERM: !outlivesSignals })
  } catch (cause) {
    const advice = choice.headed
      ? 'check that the display can be reached, or leave out --headed'
      : 'install Chromium or Chrome, or set TABSWARM_CHROMIUM to its executable'
    throw new ChromiumError(`${options.executablePath} did not start as a browser; ${advice}`, { cause })
  }
}
