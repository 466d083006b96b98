import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { metricEvent, readMetricEvent } from './events.ts'

const page = readFileSync(new URL('../../../docs/reference/files.md', import.meta.url), 'utf8')

it.each(
  metricEvent.options.map((event) => [event.shape.type.value, Object.keys(event.shape)] as const),
)('docs/reference/files.md names every field of a %s event', (type, fields) => {
  const row = page.split('\n').findLast((line) => line.startsWith(`| \`${type}\` |`))
  const named = new Set(row?.match(/(?<=`)\w+(?=`)/g))
  // The text above the table explains `type` and `rank`.
  expect(fields.filter((field) => !['type', 'rank'].includes(field) && !named.has(field))).toEqual(
    [],
  )
})

it('reads a step as its schema does, whatever is wrong or missing in it', () => {
  const bytes = { model: 3, momentum: 0, tracker: 0, gradient: 0, residual: 0, state: 0 }
  const measured = {
    epoch: 0.5,
    loss: 2.3,
    learningRate: 0.1,
    computeMs: 5,
    exchangeMs: 1,
    encodeMs: 0.5,
    decodeMs: 0.1,
    mixMs: 0.2,
    sendMs: 0.2,
    waitMs: 0.3,
  }
  const waits = { waitedFor: null, waitedForMs: null }
  const step = {
    type: 'step',
    rank: 0,
    step: 1,
    ...measured,
    ...waits,
    payloadBytes: 3,
    framingBytes: 0,
    payloadByKind: bytes,
    seconds: 1,
  }
  expect(readMetricEvent(step)).toEqual(step)
  for (const name of Object.keys(step))
    for (const value of [
      undefined,
      null,
      -1,
      0.5,
      2 ** 60,
      Number.NaN,
      '1',
      {},
      { ...bytes, model: -1 },
      { ...bytes, more: 1 },
    ]) {
      const changed: Record<string, unknown> = { ...step, [name]: value }
      if (value === undefined) delete changed[name]
      expect(readMetricEvent(changed)).toEqual(metricEvent.safeParse(changed).data ?? null)
    }
  expect(readMetricEvent({ ...step, more: 1 }), 'from a newer version').toEqual(step)
})
