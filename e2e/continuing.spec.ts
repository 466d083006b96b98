/* Runs that begin where others have ended. */

import { mkdir, readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { expect, test } from '@playwright/test'
import sharp from 'sharp'
import type { RunSummary } from '../src/cluster/index.ts'
import { randomStream } from '../src/engine/index.ts'
import { runLab } from './command-line.ts'

const small =
  '--workers 2 --train-images 80 --test-images 50 --batch-size 4 --evaluate-every 0 --backend simd'
let runs = 0

async function trained(command: string, ...paths: string[]) {
  const out = test.info().outputPath(`run-${++runs}`)
  const { code, output, errors } = await runLab(
    ...command.split(' '),
    ...paths,
    '--json',
    '--out',
    out,
  )
  expect(code, errors).toBe(0)
  const folder = path.join(out, (await readdir(out))[0])
  return {
    ...(JSON.parse(output) as RunSummary),
    folder,
    model: path.join(folder, 'model.safetensors'),
  }
}

const evaluated = async (...args: string[]) =>
  JSON.parse((await runLab('evaluate', ...args, '--json')).output)

/** Two classes of random pixels, which a model can only learn by heart. */
async function folderOfNoise(): Promise<string> {
  const [folder, random] = [test.info().outputPath('noise'), randomStream(1, 'losses')]
  for (let i = 0; i < 100; i++) {
    const place = path.join(folder, 'ab'[i % 2])
    await mkdir(place, { recursive: true })
    const pixels = Uint8Array.from({ length: 3_072 }, () => random.integer(256))
    await sharp(pixels, { raw: { width: 32, height: 32, channels: 3 } }).toFile(
      path.join(place, `${i}.png`),
    )
  }
  return folder
}

test('tabs make a finished simulation longer, bitwise, and `evaluate` finds the reported accuracy in the file', async () => {
  const flags = `simulate ${small} --personal fedper --schedule constant`
  const [short, whole] = [
    await trained(`${flags} --epochs 1`),
    await trained(`${flags} --epochs 3`),
  ]
  const longer = await trained('run --epochs 3 --resume', short.folder)
  expect(longer).toMatchObject({
    steps: 30,
    parametersSha256: whole.parametersSha256,
    tested: { averaged: 50 },
  })
  const { accuracy, interval, confusion } = await evaluated(longer.model, '--test-images', '50')
  expect(accuracy).toBeCloseTo(Number(whole.accuracy?.averaged), 6)
  expect(Object.values<number>(interval).map((end) => Math.sign(end - accuracy))).toEqual([-1, 1])
  expect(confusion.flat().reduce((all: number, count: number) => all + count)).toBe(50)
  expect((await runLab('simulate', '--resume', whole.folder, '--steps', '5')).errors).toContain(
    'at least the run’s 30 steps',
  )
})

test('the privacy budget travels with the checkpoint and with the model', async () => {
  const flags = `${small} --differential-privacy --repeatable-noise --schedule cosine --epochs 1`
  const first = await trained(`simulate ${flags}`)
  expect(first).toMatchObject({ epsilon: expect.closeTo(4.38), privacy: { isPublic: true } })
  const longer = await trained('simulate --epochs 2 --resume', first.folder)
  expect(longer.notes).toContainEqual(expect.stringContaining('cosine schedule is stretched'))
  for (const next of [longer, await trained(`run ${flags} --from`, first.model)])
    expect(next).toMatchObject({ epsilon: expect.closeTo(6.57), privacy: { isPublic: true } })
})

test('own test images stay test images, and changed data is refused', async () => {
  const folder = await folderOfNoise()
  const [flags, data] = [
    'simulate --partition iid --model logistic --augment false --evaluate-every 0',
    ['--dataset', `folder:${folder}`],
  ]
  const first = await trained(`${flags} --workers 2 --steps 60`, ...data)
  const accuracy = expect.closeTo(Number(first.accuracy?.averaged), 6)
  const next = await trained(
    `${flags} --workers 5 --batch-size 8 --seed 1 --steps 1 --learning-rate 0.000001 --from`,
    first.model,
    ...data,
  )
  expect(next).toMatchObject({
    accuracy: { averaged: accuracy },
    tested: { averaged: first.tested?.averaged },
  })
  expect(await evaluated(next.model, ...data)).toMatchObject({
    accuracy,
    examples: first.tested?.averaged,
  })
  await rm(path.join(folder, 'a', '0.png'))
  expect(
    (await runLab('simulate', '--resume', first.folder, '--steps', '70', ...data)).errors,
  ).toContain('the images have changed')
})

test('a simulation on own data has secret noise, unless it is to be repeatable', async () => {
  const dataset = `folder:${await folderOfNoise()}`
  for (const isPublic of [false, true]) {
    const flags = `simulate --workers 2 --steps 1 --differential-privacy --repeatable-noise ${isPublic} --dataset`
    const [one, other] = await Promise.all([trained(flags, dataset), trained(flags, dataset)])
    expect([one.privacy?.isPublic, one.parametersSha256 === other.parametersSha256]).toEqual([
      isPublic,
      isPublic,
    ])
  }
})
