import { expect, it } from 'vitest'
import { buildModel, initialParameters, speeches, tokenize } from '../../../engine/index.ts'
import { openModelOnCpu } from '../inference/on-cpu.ts'
import { computeExposureBits, measureExposure } from './exposure.ts'

const classes = speeches.classNames.length
const trained = {
  ...speeches,
  model: 'gpt-tiny' as const,
  weights: initialParameters(buildModel('gpt-tiny', { ...speeches, classes }), 3),
}
const beginning = 'The code is '
const digits = [...'0123456789']

/** The probability of each code of two digits, computed without any shortcut. */
async function probabilities(): Promise<Map<string, number>> {
  const { runner, parameters, dispose } = await openModelOnCpu(trained)
  const next = async (text: string) => {
    const seen = tokenize(text)
    const images = new Float32Array(runner.model.positions)
    images.set(seen)
    const logits = await runner.logits(
      parameters,
      { images, labels: new Uint8Array(images.length) },
      'evaluation',
    )
    const powers = Array.from(
      logits.subarray((seen.length - 1) * 256, seen.length * 256),
      (logit) => Math.exp(logit),
    )
    const sum = powers.reduce((a, b) => a + b)
    return (digit: string) => powers[tokenize(digit)[0]] / sum
  }
  const first = await next(beginning)
  const all = new Map<string, number>()
  for (const a of digits) {
    const second = await next(beginning + a)
    for (const b of digits) all.set(a + b, first(a) * second(b))
  }
  dispose()
  return all
}

it('ranks a code among all others by their probability', async () => {
  const all = await probabilities()
  const ranked = [...all.keys()].sort((a, b) => (all.get(b) ?? 0) - (all.get(a) ?? 0))
  for (const rank of [1, 2, 37, 100])
    expect(measureExposure(trained, { beginning, code: ranked[rank - 1] })).toEqual({
      rank,
      codes: 100,
    })
})

it('expresses a rank in bits', () => {
  expect(computeExposureBits({ rank: 1, codes: 1_024 })).toBe(10)
  expect(computeExposureBits({ rank: 512, codes: 1_024 })).toBe(1)
  expect(computeExposureBits({ rank: 1_024, codes: 1_024 })).toBe(0)
})
