import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { identifyDatasetCopy } from '../../../cluster/index.ts'
import { prepareSmallCopy } from '../../../engine/data/sets/cifar-copy.fixture.ts'
import { shapes10 } from '../../../engine/index.ts'
import { listOrderWarnings } from './partition-file.ts'

it('an export warns of a copy without the official order, and of another than the run’s', async () => {
  const run = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  onTestFinished(() => rm(run, { recursive: true }))
  expect(await listOrderWarnings(shapes10, run)).toEqual([])

  const copy = await prepareSmallCopy([0, 1, 2, 3, 4])
  const summary = { datasetCopy: await identifyDatasetCopy(copy) }
  await writeFile(path.join(run, 'summary.json'), JSON.stringify(summary))
  const unofficial = expect.stringMatching(/official order.*torchvision/)
  expect(await listOrderWarnings(copy, run)).toEqual([unofficial])
  expect(await listOrderWarnings(await prepareSmallCopy([3, 2, 1, 4, 0]), run)).toEqual([
    unofficial,
    expect.stringContaining('not the shards on which it has trained'),
  ])
})
