/*
 * Writes a run's timeline in the Trace Event Format, which Perfetto opens: a track for each worker,
 * with the phases of each step. In that format, `ts` and `dur` are microseconds, `ph: 'X'` is a
 * slice, and `ph: 'M'` is metadata.
 */

import type { MetricEvent, StepEvent } from '../../engine/index.ts'

type Phase = [name: string, ms: number]

/**
 * Returns the phases of a step. Events have only the total of each phase, so a step with several
 * exchanges looks like a step with one. Earlier releases measured fewer phases.
 */
function listStepPhases({
  computeMs,
  exchangeMs,
  encodeMs,
  sendMs,
  waitMs,
  decodeMs,
  mixMs,
}: StepEvent): Phase[] {
  if (Number.isNaN(encodeMs)) return Object.entries({ compute: computeMs, exchange: exchangeMs })
  // `encodeMs` includes these two, which are NaN if they were not measured.
  const decode = decodeMs || 0
  const mix = mixMs || 0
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
export async function* generatePerfettoTrace(
  events: Iterable<MetricEvent> | AsyncIterable<MetricEvent>,
): AsyncGenerator<string> {
  const lastSliceEndUsByRank = new Map<number, number>()
  yield '{"traceEvents":[\n{"ph":"M","pid":1,"name":"process_name","args":{"name":"Tabswarm"}}'
  for await (const event of events) {
    if ((event.type !== 'step' && event.type !== 'evaluation') || !Number.isFinite(event.seconds))
      continue
    const { rank, step, seconds } = event
    const track = { pid: 1, tid: rank + 2 }
    const entries: object[] = lastSliceEndUsByRank.has(rank)
      ? []
      : [{ ph: 'M', ...track, name: 'thread_name', args: { name: `worker ${rank}` } }]
    const lastSliceEndUs = lastSliceEndUsByRank.get(rank) ?? 0
    // An evaluation has no measured phases, so it fills the time since the worker's last slice.
    const phasesMs: Phase[] =
      event.type === 'step'
        ? listStepPhases(event)
        : [['evaluate', 1e3 * seconds - lastSliceEndUs / 1e3]]
    const phases = phasesMs
      .map(([name, ms]) => ({ name, dur: Math.round(1e3 * ms) }))
      .filter(({ dur }) => dur > 0)
    // Slices of a track must not overlap.
    let ts = Math.max(
      lastSliceEndUs,
      Math.round(1e6 * seconds) - phases.reduce((sum, { dur }) => sum + dur, 0),
    )
    for (const { name, dur } of phases) {
      entries.push({ ph: 'X', ...track, name, ts, dur, args: { step } })
      ts += dur
    }
    lastSliceEndUsByRank.set(rank, ts)
    yield entries.map((entry) => `,\n${JSON.stringify(entry)}`).join('')
  }
  yield '\n]}\n'
}
