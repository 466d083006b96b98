/*
 * Metrics as an event file of TensorBoard: TFRecords, each with an `Event` of
 * tensorboard/compat/proto/event.proto.
 */

import crc32c from 'crc-32/crc32c.js'
import { PbfWriter } from 'pbf'
import { disagreementsIn } from '../../cluster/index.ts'
import type { MetricEvent } from '../../engine/index.ts'

/** TensorBoard reads the files with `tfevents` in their names, and calls a run after its folder. */
export const EVENT_FILE = 'events.out.tfevents.0.tabswarm'

/** Folders for runs with these names, which differ from each other on every file system. */
export function eventFolders(names: readonly string[]): string[] {
  const taken = new Set<string>()
  return names.map((name) => {
    const safe =
      name
        .replaceAll('α', 'alpha')
        .replace(/[^\w.,+-]+/g, ' ')
        .slice(0, 150)
        .replace(/^[. ]+|[. ]+$/g, '') || 'run'
    let folder = safe
    for (let n = 2; taken.has(folder.toLowerCase()); n++) folder = `${safe} (${n})`
    taken.add(folder.toLowerCase())
    return folder
  })
}

type Scalar = [tag: string, value: number]

/** The records of a run. @param startSeconds when it began, since the Unix epoch */
export async function* eventRecords(
  events: Iterable<MetricEvent> | AsyncIterable<MetricEvent>,
  startSeconds: number,
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  yield recordOf(startSeconds, 0, (event) => event.writeStringField(3, 'brain.Event:2'))
  // All workers report the same of the averaged model.
  const averagedAt = new Set<number>()
  const sketches: MetricEvent[] = []
  const sketchedAt = new Map<number, number>()
  let seconds = 0
  for await (const event of events) {
    if (event.type === 'sketch') {
      sketches.push(event)
      sketchedAt.set(event.step, seconds)
    }
    if (event.type !== 'step' && event.type !== 'evaluation') continue
    seconds = event.seconds
    const whose = `worker_${event.rank}`
    const scalars =
      event.type === 'step'
        ? tagged(whose, {
            train_loss: event.loss,
            learning_rate: event.learningRate,
            megabytes_sent: (event.payloadBytes + event.framingBytes) / 1e6,
          })
        : tagged(whose, {
            [event.r2 === null ? 'accuracy' : 'r2']: event.r2 ?? event.accuracy,
            test_loss: event.loss,
          })
    if (event.type === 'evaluation' && !averagedAt.has(event.step)) {
      averagedAt.add(event.step)
      const score = {
        [event.r2 === null ? 'accuracy' : 'r2']: event.averagedR2 ?? event.averagedAccuracy,
      }
      scalars.push(
        ...tagged('averaged_model', { ...score, test_loss: event.averagedLoss }),
        ...tagged('all', { consensus_distance: event.consensusDistance }),
      )
    }
    yield recordOf(startSeconds + event.seconds, event.step, (to) =>
      to.writeMessage(5, writeSummary, scalars),
    )
  }
  for (const { step, gradientAngle, directionAngle, sketchedDistance } of disagreementsIn(
    sketches,
  )) {
    const scalars = tagged('all', {
      gradient_angle: gradientAngle,
      direction_angle: directionAngle,
      sketched_distance: sketchedDistance,
    })
    yield recordOf(startSeconds + (sketchedAt.get(step) ?? 0), step, (to) =>
      to.writeMessage(5, writeSummary, scalars),
    )
  }
}

const tagged = (whose: string, values: Record<string, number | null>): Scalar[] =>
  Object.entries(values).flatMap(([name, value]): Scalar[] =>
    value === null || Number.isNaN(value) ? [] : [[`${name}/${whose}`, value]],
  )

function writeSummary(scalars: Scalar[], to: PbfWriter): void {
  for (const scalar of scalars) to.writeMessage(1, writeScalar, scalar)
}

function writeScalar([tag, value]: Scalar, to: PbfWriter): void {
  to.writeStringField(1, tag)
  to.writeFloatField(2, value)
}

/** The length of the event in 64 bits, the checksum of that, the event, and its checksum. */
function recordOf(
  wallSeconds: number,
  step: number,
  writeContent: (event: PbfWriter) => void,
): Uint8Array<ArrayBuffer> {
  const event = new PbfWriter()
  event.writeDoubleField(1, wallSeconds)
  if (step > 0) event.writeVarintField(2, step)
  writeContent(event)
  const payload = event.finish()
  const record = new Uint8Array(payload.length + 16)
  const view = new DataView(record.buffer)
  view.setUint32(0, payload.length, true)
  view.setUint32(8, maskedCrc(record.subarray(0, 8)), true)
  record.set(payload, 12)
  view.setUint32(12 + payload.length, maskedCrc(payload), true)
  return record
}

function maskedCrc(bytes: Uint8Array): number {
  const crc = crc32c.buf(bytes)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}
