/*
 * Tracks which data sets the lab's server can provide, and names the classes of a data set.
 */

import { z } from 'zod'
import {
  findUserData,
  type InputSettings,
  logIgnored,
  resolveInputFormat,
} from '../../engine/index.ts'
import type { DatasetStatuses } from '../../library/index.ts'

const POLL_INTERVAL_MS = 1_000

const statusesSchema = z.record(
  z.string(),
  z.object({
    title: z.string(),
    state: z.enum(['ready', 'preparing', 'on-demand', 'unavailable']),
    canRequest: z.boolean().optional(),
    fraction: z.number().min(0).max(1).catch(0),
    message: z.string().catch(''),
  }),
) satisfies z.ZodType<DatasetStatuses>

/**
 * Polls the server for the status of its data sets: every second while one is being prepared, and
 * whenever the user returns to the page. No connection stays open, because a browser allows only
 * six per server, over all its tabs. A static file server has no such API. In that case only
 * CIFAR-10 is reported, if its manifest is there.
 */
export function watchDatasetStatuses(
  baseUrl: URL,
  onStatuses: (statuses: DatasetStatuses) => void,
) {
  const url = new URL('api/datasets', baseUrl)
  const abortController = new AbortController()
  let timer: ReturnType<typeof setTimeout> | undefined
  let isPreparing = false
  const pollStatuses = async () => {
    clearTimeout(timer)
    const parsed = statusesSchema.safeParse(await fetchJson(url, abortController.signal))
    if (abortController.signal.aborted) return false
    if (parsed.success) {
      onStatuses(parsed.data)
      isPreparing = Object.values(parsed.data).some(({ state }) => state === 'preparing')
    }
    clearTimeout(timer)
    // Polling goes on after a failed request, so that progress resumes when the network is back.
    if (isPreparing) timer = setTimeout(pollStatuses, POLL_INTERVAL_MS)
    return parsed.success
  }
  pollStatuses().then(async (hasAnswered) => {
    if (hasAnswered)
      return window.addEventListener('focus', pollStatuses, { signal: abortController.signal })
    const manifest = z
      .object({ title: z.string() })
      .safeParse(
        await fetchJson(new URL('datasets/cifar10/manifest.json', baseUrl), abortController.signal),
      )
    if (manifest.success)
      onStatuses({
        cifar10: {
          ...manifest.data,
          state: 'ready',
          fraction: 1,
          message: 'published with this lab',
        },
      })
  })
  return {
    /**
     * Asks the server to prepare a data set, and reports the new statuses. Resolves with whether
     * the server has answered.
     */
    async request(name: string): Promise<boolean> {
      await fetch(`${url}/${name}`, { method: 'POST' }).catch(
        logIgnored('data', 'asking the server for a data set'),
      )
      return pollStatuses()
    },
    stop() {
      abortController.abort()
      clearTimeout(timer)
    },
  }
}

/**
 * Returns null if the server does not answer with JSON. Some static hosts answer every unknown
 * address with a page.
 */
async function fetchJson(url: URL, signal: AbortSignal): Promise<unknown> {
  try {
    const response = await fetch(url, { signal })
    return response.ok ? await response.json() : null
  } catch {
    return null
  }
}

/** Returns the names of the first `count` classes of a run, indexed by label. */
export function listClassNames(config: InputSettings, count: number): string[] {
  const { classNames } = resolveInputFormat(config)
  if (findUserData(config)) return classNames
  return Array.from(
    { length: count },
    (_, label) => classNames[label]?.replaceAll('_', ' ') ?? `class ${label}`,
  )
}
