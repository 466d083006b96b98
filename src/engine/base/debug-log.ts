/*
 * Logs errors that the lab recovers from, in named channels of the package `debug`. The channels
 * are off until `DEBUG` (Node) or `localStorage.debug` (pages) names them, for example as
 * `tabswarm:*`.
 *
 *     await store.delete(run).catch(logIgnored('storage', 'deleting a checkpoint'))
 */

/// <reference path="./debug.d.ts" />

import createDebug from 'debug'

/** docs/guides/troubleshooting.md says what each channel is for. */
export type DebugChannel =
  'backend' | 'data' | 'page' | 'room' | 'run' | 'storage' | 'sweep' | 'system'

const MAX_CAUSES = 5

/**
 * Returns a handler for an error that changes nothing, or that is reported in another way.
 * @param action what has failed, as in "deleting a checkpoint"
 * @param fallback what the handler returns
 */
export function logIgnored<Fallback = undefined>(
  channel: DebugChannel,
  action: string,
  fallback?: Fallback,
): (error: unknown) => NoInfer<Fallback> {
  return (error) => {
    const log = createDebug(`tabswarm:${channel}`)
    // Without color codes, the text stays readable where a page's console is saved or forwarded.
    log.useColors = false
    if (log.enabled)
      log(`${action} failed: ${hideSecrets(describeError(error))}`.replaceAll('%', '%%'))
    return fallback as Fallback
  }
}

function describeError(error: unknown, causesLeft = MAX_CAUSES): string {
  if (!(error instanceof Error)) return String(error)
  const { name, message, stack = '', cause } = error
  // Only V8 begins a stack with the message.
  const text = stack.includes(message) ? stack : `${name}: ${message}\n${stack}`.trim()
  if (cause === undefined || causesLeft === 0) return text
  return `${text}\ncaused by ${describeError(cause, causesLeft - 1)}`
}

/**
 * Removes secrets from URLs, since the log is meant for public bug reports. The query and fragment
 * of a URL may have a room's name and secret or a relay's password, and its user part a database's
 * password.
 */
const hideSecrets = (text: string): string =>
  text
    .replace(/(:\/\/)[^\s/]*@/g, '$1…@')
    .replace(/(:\/\/[^\s?#]*[?#])[^\s"]+/g, '$1…')
    .replace(/(secret(?:=|%3D|":\s*"))[^\s"&]+/gi, '$1…')

/** Web Workers have no `localStorage`, so their name tells them which channels are on. */
export function addDebugChannels(threadName: string): string {
  const { namespaces } = createDebug
  return namespaces ? `debug=${encodeURIComponent(namespaces)} ${threadName}` : threadName
}

/** Turns on the channels that `addDebugChannels` has put into a name, and returns the rest of it. */
export function takeDebugChannels(threadName: string): string {
  const [, namespaces, rest] = /^debug=(\S+) (.*)$/.exec(threadName) ?? []
  if (!namespaces) return threadName
  createDebug.enable(decodeURIComponent(namespaces))
  return rest
}
