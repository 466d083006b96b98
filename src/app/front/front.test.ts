import { describe, expect, it } from 'vitest'
import { simulate } from '../../cluster/index.ts'
import { chooseBackend, getRunPartition, openBackend, shapes10 } from '../../engine/index.ts'
import { apportionSamples } from '../lab/run/planned-shards.ts'
import { createRaceConfig, RACE_ALPHAS, type Race, type RaceEvaluation } from '../lab/run/race.ts'
import { chooseSpeechBubble, loadRaceTestImages } from './race-images.ts'
import recorded from './recorded-races.json'

const races: readonly ({ alpha: number } & Race)[] = recorded
const labels = Array.from({ length: 12 }, (_, i) => ({ url: '', label: i % 10 }))

describe('the recorded races', () => {
  it('match live training: the models predict the same after the first steps', {
    tags: 'long',
  }, async () => {
    const { alpha, together } = races[3]
    const first = together[0]
    const takes: string[] = []
    await simulate({
      run: 'race',
      config: { ...createRaceConfig(alpha, 'together'), steps: first.step },
      backend: await openBackend(await chooseBackend('simd')),
      onInsight(insight) {
        if (insight.type === 'predictions') takes[insight.rank] = insight.strip.classes.join('')
      },
    })
    expect(takes, 'record them anew: npx tsx scripts/tools/record-races.mts').toEqual(first.takes)
  })

  it('exist for each slider position, and gossip always beats training alone', () => {
    expect(races.map(({ alpha }) => alpha)).toEqual(RACE_ALPHAS)
    for (const { alone, together } of races)
      expect(together.at(-1)?.accuracy).toBeGreaterThan((alone.at(-1)?.accuracy ?? 1) + 0.2)
  })
})

describe('the speech bubble', () => {
  it('shows a class that the worker lacks, and recognizes in the end', async () => {
    const { alpha, together } = races[3]
    const { counts } = await getRunPartition(shapes10, createRaceConfig(alpha, 'together'))
    const asked = await loadRaceTestImages()
    const before = chooseSpeechBubble(together, together[0], { counts }, asked)
    const after = chooseSpeechBubble(together, together.at(-1), { counts }, asked)
    expect(before).toMatchObject({ isRecognized: false })
    expect(after).toEqual({ ...before, isRecognized: true })
    expect(counts[after?.worker ?? 0][after?.testImage.label ?? 0]).toBe(0)
  })

  it('is absent if every worker has every class', () => {
    const moments: RaceEvaluation[] = [
      { step: 1, accuracy: 0, takes: ['999999999999'] },
      { step: 2, accuracy: 1, takes: ['012345678901'] },
    ]
    expect(
      chooseSpeechBubble(moments, moments[1], { counts: [new Array(10).fill(1)] }, labels),
    ).toBeNull()
    const lacksTwo = new Array(10).fill(1).with(2, 0)
    expect(chooseSpeechBubble(moments, moments[1], { counts: [lacksTwo] }, labels)).toMatchObject({
      testImage: { label: 2 },
      isRecognized: true,
    })
    const lucky = { ...moments[1], step: 0 }
    expect(
      chooseSpeechBubble([lucky, ...moments], lucky, { counts: [lacksTwo] }, labels),
      'it forgets that again',
    ).toMatchObject({ isRecognized: false })
  })
})

it('apportions four sample images among the classes of a shard in proportion to their counts', () => {
  expect(apportionSamples([100, 100, 100, 100, 0], 4)).toEqual([1, 1, 1, 1, 0])
  expect(apportionSamples([300, 90, 0], 4)).toEqual([3, 1, 0])
  expect(apportionSamples([5, 0, 0], 4)).toEqual([4, 0, 0])
})
