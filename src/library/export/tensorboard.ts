/*
 * Writes metrics as an event file of TensorBoard: TFRecords, each with an `Event` of
 * tensorboard/compat/proto/event.proto.
 */

import crc32c from 'crc-32/crc32c.js'
import { PbfWriter } from 'pbf'
import { listDisagreements } from '../../cluster/index.ts'
import type { MetricEvent } from '../../engine/index.ts'

/** TensorBoard reads the files with `tfevents` in their names, and calls a run after its folder. */
export const TENSORBOARD_EVENT_FILE = 'events.out.tfevents.0.tabswarm'

const MAX_FOLDER_NAME_LENGTH = 150

/** Returns a folder name for each run. The names are valid and distinct on every file system. */
export function nameTensorboardFolders(names: readonly string[]): string[] {
  const usedNames = new Set<string>()
  return names.map((name) => {
    const safeName =
      name
        .replaceAll('α', 'alpha')
        .replace(/[^\w.,+-]+/g, ' ')
        .slice(0, MAX_FOLDER_NAME_LENGTH)
        .replace(/^[. ]+|[. ]+$/g, '') || 'run'
    let folder = safeName
    for (let n = 2; usedNames.has(folder.toLowerCase()); n++) folder = `${safeName} (${n})`
    usedNames.add(folder.toLowerCase())
    return folder
  })
}

/** The field numbers of the protobuf messages `Event`, `Summary` and `Summary.Value`. */
const EVENT_FIELDS = { wallTime: 1, step: 2, fileVersion: 3, summary: 5 }
const SUMMARY_FIELDS = { value: 1 }
const VALUE_FIELDS = { tag: 1, simpleValue: 2 }

type Scalar = [tag: string, value: number]

/**
 * Yields the TFRecords of a run.
 * @param startSeconds when it began, since the Unix epoch
 */
export async function* generateTensorboardRecords(
  events: Iterable<MetricEvent> | AsyncIterable<MetricEvent>,
  startSeconds: number,
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  yield encodeRecord(startSeconds, 0, (event) =>
    event.writeStringField(EVENT_FIELDS.fileVersion, 'brain.Event:2'),
  )
  // All workers report the same results for the averaged model, so these are written once per step.
  const stepsWithAveragedModel = new Set<number>()
  // Sketches are random projections of the workers' vectors. The angles between workers need those
  // of all workers, so they are written at the end.
  const sketches: MetricEvent[] = []
  const sketchSecondsByStep = new Map<number, number>()
  let seconds = 0
  for await (const event of events) {
    if (event.type === 'sketch') {
      sketches.push(event)
      sketchSecondsByStep.set(event.step, seconds)
    }
    if (event.type !== 'step' && event.type !== 'evaluation') continue
    seconds = event.seconds
    const tagSuffix = `worker_${event.rank}`
    const scalars =
      event.type === 'step'
        ? tagScalars(tagSuffix, {
            train_loss: event.loss,
            learning_rate: event.learningRate,
            megabytes_sent: (event.payloadBytes + event.framingBytes) / 1e6,
          })
        : tagScalars(tagSuffix, {
            [event.r2 === null ? 'accuracy' : 'r2']: event.r2 ?? event.accuracy,
            test_loss: event.loss,
          })
    if (event.type === 'evaluation' && !stepsWithAveragedModel.has(event.step)) {
      stepsWithAveragedModel.add(event.step)
      const score = {
        [event.averagedR2 === null ? 'accuracy' : 'r2']: event.averagedR2 ?? event.averagedAccuracy,
      }
      scalars.push(
        ...tagScalars('averaged_model', { ...score, test_loss: event.averagedLoss }),
        ...tagScalars('all', {
          ...event.own,
          consensus_distance: event.consensusDistance,
          train_loss: event.meanTrainingLoss,
        }),
      )
    }
    yield encodeRecord(startSeconds + event.seconds, event.step, (writer) =>
      writer.writeMessage(EVENT_FIELDS.summary, writeSummary, scalars),
    )
  }
  for (const { step, gradientAngle, directionAngle, sketchedDistance } of listDisagreements(
    sketches,
  )) {
    const scalars = tagScalars('all', {
      gradient_angle: gradientAngle,
      direction_angle: directionAngle,
      sketched_distance: sketchedDistance,
    })
    yield encodeRecord(startSeconds + (sketchSecondsByStep.get(step) ?? 0), step, (writer) =>
      writer.writeMessage(EVENT_FIELDS.summary, writeSummary, scalars),
    )
  }
}

const tagScalars = (tagSuffix: string, values: Record<string, number | null>): Scalar[] =>
  Object.entries(values).flatMap(([name, value]): Scalar[] =>
    value === null || Number.isNaN(value) ? [] : [[`${name}/${tagSuffix}`, value]],
  )

function writeSummary(scalars: Scalar[], writer: PbfWriter): void {
  for (const scalar of scalars) writer.writeMessage(SUMMARY_FIELDS.value, writeScalar, scalar)
}

function writeScalar([tag, value]: Scalar, writer: PbfWriter): void {
  writer.writeStringField(VALUE_FIELDS.tag, tag)
  writer.writeFloatField(VALUE_FIELDS.simpleValue, value)
}

/**
 * Encodes a TFRecord: the event's length (8 bytes), the checksum of the length (4 bytes), the
 * event, and its checksum (4 bytes).
 */
function encodeRecord(
  wallSeconds: number,
  step: number,
  writeContent: (event: PbfWriter) => void,
): Uint8Array<ArrayBuffer> {
  const event = new PbfWriter()
  event.writeDoubleField(EVENT_FIELDS.wallTime, wallSeconds)
  if (step > 0) event.writeVarintField(EVENT_FIELDS.step, step)
  writeContent(event)
  const payload = event.finish()
  const record = new Uint8Array(payload.length + 16)
  const view = new DataView(record.buffer)
  view.setUint32(0, payload.length, true)
  view.setUint32(8, computeMaskedCrc(record.subarray(0, 8)), true)
  record.set(payload, 12)
  view.setUint32(12 + payload.length, computeMaskedCrc(payload), true)
  return record
}

/** Returns the CRC-32C with the rotation and offset that TFRecord prescribes. */
function computeMaskedCrc(bytes: Uint8Array): number {
  const crc = crc32c.buf(bytes)
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
}
