import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { readMetricLine } from '../../cluster/index.ts'
import { generateTensorboardRecords, nameTensorboardFolders } from './tensorboard.ts'

const events = readFileSync('src/cluster/results/released/41407ff/metrics.jsonl', 'utf8')
  .trim()
  .split('\n')
  .slice(1)
  .map(readMetricLine)

it('begins with the record that TensorBoard’s own writer makes, and has the averaged model once for each evaluation', async () => {
  const records: Buffer[] = []
  for await (const record of generateTensorboardRecords(events, 1))
    records.push(Buffer.from(record))
  expect(records[0].toString('hex')).toBe(
    '1800000000000000a37f4b2209000000000000f03f1a0d627261696e2e4576656e743a3286bf577a',
  )
  const tag = 'accuracy/averaged_model'
  // The value follows its tag and the number of its field.
  const written = records
    .filter((record) => record.includes(tag))
    .map((record) => record.readFloatLE(record.indexOf(tag) + tag.length + 1))
  const measured = events.flatMap((event) =>
    event.type === 'evaluation' && event.rank === 0 ? (event.averagedAccuracy ?? []) : [],
  )
  expect(written).toEqual(measured.map(Math.fround))
  expect(written).not.toEqual([])
})

it('gives runs distinct folder names that cannot escape the export folder', () => {
  expect(nameTensorboardFolders(['GMC+', 'gmc+', '../a/b', '..', 'α 0.1'])).toEqual([
    'GMC+',
    'gmc+ (2)',
    'a b',
    'run',
    'alpha 0.1',
  ])
})
