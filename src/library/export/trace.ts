/*
 * A run's timeline in the Trace Event Format, which Perfetto opens: a track for each worker, with
 * the phases of each step.
 */

import type { MetricEvent, StepEvent } from '../../engine/index.ts'

type Phase = [name: string, ms: number]

/**
 * Events have the total of each phase, so a step with several exchanges looks like one with a
 * single one. Earlier releases measured fewer phases.
 */
function phasesOf({
  computeMs,
  exchangeMs,
  encodeMs,
  sendMs,
  waitMs,
  decodeMs,
  mixMs,
}: StepEvent): Phase[] {
  if (Number.isNaN(encodeMs)) return Object.entries({ compute: computeMs, exchange: exchangeMs })
  const [decode, mix] = [decodeMs || 0, mixMs || 0]
  return Object.entries({
    compute: computeMs,
    encode: encodeMs - decode - mix,
    send: sendMs,
    wait: waitMs,
    decode,
    mix,
  })
}

/**
 * Yields the JSON in pieces, so that a run of any length fits. Each worker's events must be in
 * order.
 */
export async function* traceOf(
  events: Iterable<MetricEvent> | AsyncIterable<MetricEvent>,
): AsyncGenerator<string> {
  /** by rank: where its track ends, in microseconds */
  const ends = new Map<number, number>()
  yield '{"traceEvents":[\n{"ph":"M","pid":1,"name":"process_name","args":{"name":"Tabswarm"}}'
  for await (const event of events) {
    if ((event.type !== 'step' && event.type !== 'evaluation') || !Number.isFinite(event.seconds))
      continue
    const { rank, step, seconds } = event
    const track = { pid: 1, tid: rank + 2 }
    const entries: object[] = ends.has(rank)
      ? []
      : [{ ph: 'M', ...track, name: 'thread_name', args: { name: `worker ${rank}` } }]
    const free = ends.get(rank) ?? 0
    const all: Phase[] =
      event.type === 'step' ? phasesOf(event) : [['evaluate', 1e3 * seconds - free / 1e3]]
    const phases = all
      .map(([name, ms]) => ({ name, dur: Math.round(1e3 * ms) }))
      .filter(({ dur }) => dur > 0)
    // Slices of a track must not overlap.
    let ts = Math.max(
      free,
      Math.round(1e6 * seconds) - phases.reduce((sum, { dur }) => sum + dur, 0),
    )
    for (const { name, dur } of phases) {
      entries.push({ ph: 'X', ...track, name, ts, dur, args: { step } })
      ts += dur
    }
    ends.set(rank, ts)
    yield entries.map((entry) => `,\n${JSON.stringify(entry)}`).join('')
  }
  yield '\n]}\n'
}
