/**
 * Lets waiting messages be handled, because steps in WebAssembly block their thread. A message to
 * oneself is faster than a timer, which browsers delay, especially in hidden pages.
 */
export const yieldToMessages: () => Promise<void> =
  typeof setImmediate === 'function'
    ? () => new Promise((resolve) => setImmediate(resolve))
    : () =>
        new Promise((resolve) => {
          const { port1, port2 } = new MessageChannel()
          port1.onmessage = () => {
            port1.close()
            resolve()
          }
          port2.postMessage(null)
        })

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms))
