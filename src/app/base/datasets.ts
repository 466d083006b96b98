import { z } from 'zod'
import {
  type InputSettings,
  logIgnored,
  resolveInputFormat,
  userDataOf,
} from '../../engine/index.ts'
import type { DatasetStatuses } from '../../library/index.ts'

const POLL_MS = 1_000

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
 * Follows how the server prepares data sets: asks every second while one is being prepared, and
 * whenever the user returns to the page. No connection stays open, because a browser allows only
 * six per host, over all its tabs. A static host has no such interface, so only a CIFAR-10 that it
 * has is reported.
 */
export function followDatasets(base: URL, report: (statuses: DatasetStatuses) => void) {
  const url = new URL('api/datasets', base)
  const ending = new AbortController()
  let timer: ReturnType<typeof setTimeout> | undefined
  let isPreparing = false
  const ask = async () => {
    clearTimeout(timer)
    const parsed = statusesSchema.safeParse(await fetchJson(url, ending.signal))
    if (ending.signal.aborted) return false
    if (parsed.success) {
      report(parsed.data)
      isPreparing = Object.values(parsed.data).some(({ state }) => state === 'preparing')
    }
    clearTimeout(timer)
    // Also after a request without an answer: the progress must go on when the network is back.
    if (isPreparing) timer = setTimeout(ask, POLL_MS)
    return parsed.success
  }
  ask().then(async (answered) => {
    if (answered) return window.addEventListener('focus', ask, { signal: ending.signal })
    const hosted = z
      .object({ title: z.string() })
      .safeParse(await fetchJson(new URL('datasets/cifar10/manifest.json', base), ending.signal))
    if (hosted.success)
      report({
        cifar10: {
          ...hosted.data,
          state: 'ready',
          fraction: 1,
          message: 'published with this lab',
        },
      })
  })
  return {
    /**
     * Has the server get a data set. Resolves with whether it has answered, after its new status
     * has been reported.
     */
    async request(name: string): Promise<boolean> {
      await fetch(`${url}/${name}`, { method: 'POST' }).catch(
        logIgnored('data', 'asking the server for a data set'),
      )
      return ask()
    },
    stop() {
      ending.abort()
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

/** Names of the first `count` classes of a run, by label. */
export function classNamesOf(config: InputSettings, count: number): string[] {
  const { classNames: names } = resolveInputFormat(config)
  if (userDataOf(config)) return names
  return Array.from(
    { length: count },
    (_, label) => names[label]?.replaceAll('_', ' ') ?? `class ${label}`,
  )
}
