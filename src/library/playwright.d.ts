/*
 * Everything that `import … from 'tabswarm/playwright'` gives. It is a promise to users: what works
 * with it works in every later release. docs/guides/playwright.md has an example. This file imports
 * only what is part of the package too.
 */

import type { Browser, Page } from 'playwright'
import type { RunSummary } from './result-types.d.ts'
import type { EvaluationOptions, Model, RunEvent, RunRecord, Settings } from './tabswarm.d.ts'

/**
 * Starts a browser that trains. If no GPU computes with the machine's Vulkan driver, it is started
 * again with the software adapter.
 */
export function launch(choice?: BrowserChoice): Promise<Browser>

/**
 * Returns what `chromium.launch` needs for a browser that trains: an installed Chromium or Chrome,
 * and its flags.
 */
export function launchOptions(choice?: BrowserChoice): LaunchOptions

/**
 * Serves the lab, opens tabs in a new room, and resolves when all of them are linked over WebRTC.
 */
export function openCluster(
  browser: Browser,
  options?: {
    /** one for each worker; default: 4 */
    tabs?: number
    /** the address of a running lab, which is then used in place of a new one */
    lab?: string | URL
    /**
     * how many tabs draw their dashboard; the others only train, which saves CPU time. Default: 1
     */
    drawnTabs?: number
    /** ends the wait for the tabs */
    signal?: AbortSignal
  },
): Promise<Cluster>

/**
 * Wrong settings or options; the same class as in `tabswarm`. Its message has a line for each
 * issue.
 */
export class ConfigError extends Error {
  readonly issues: { field: string; message: string }[]
}

export interface BrowserChoice {
  /** shows the browser's windows */
  headed?: boolean
  /** gives WebGPU the software adapter, even if there is a GPU */
  softwareGpu?: boolean
}

export interface LaunchOptions {
  executablePath: string
  headless: boolean
  args: string[]
}

export interface Cluster {
  /** the address that the tabs have opened */
  readonly url: string
  /** the tabs that are open, by rank. Each has `window.lab` */
  readonly pages: Page[]
  /**
   * Trains with one worker in each tab, as soon as earlier runs are over. The signal stops the run,
   * which then rejects with its reason.
   */
  train(settings?: Settings, options?: EvaluationOptions & { signal?: AbortSignal }): ClusterRun
  /** Waits until the first tab has drawn its charts, and returns a PNG of its dashboard. */
  screenshot(options?: { path?: string; fullPage?: boolean }): Promise<Buffer>
  /** Closes the tabs, and the lab if the cluster has started it. The browser stays open. */
  close(): Promise<void>
  /** The same, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>
}

/**
 * `await` gives the result, and `for await` what happens until then. Leaving that loop stops the
 * run like its signal.
 */
export type ClusterRun = Promise<ClusterResult> & AsyncIterable<RunEvent>

export interface ClusterResult extends RunRecord {
  summary: Summary
  /**
   * the averaged model of the last evaluation; null if the run was stopped in a page before the
   * first one
   */
  model: Model | null
}

/** What `lab run --json` prints. A run that fails rejects instead. */
export type Summary = RunSummary
