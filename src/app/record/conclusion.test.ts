import { expect, it } from 'vitest'
import { simulate } from '../../cluster/index.ts'
import { evaluationEvent, finishedEvent } from '../../cluster/results/events.fixture.ts'
import {
  chooseBackend,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { describeConclusion, type EarlierResult, type EndedRun } from './conclusion.ts'
import { createMetricsStore } from './metrics/store.fixture.ts'
import { computeRunFigures } from './past-runs/stored-run.ts'

interface Numbers {
  /** accuracy of each worker's local model */
  own: number[]
  averaged?: number | null
  consensusDistance?: number
  megabytes?: number
  /** accuracy by worker and class */
  byClass?: number[][]
}

const tenClasses = (accuracy: number) => Array<number>(10).fill(accuracy)

function ended(input: RunConfigInput, numbers: Numbers, more: Partial<EndedRun> = {}): EndedRun {
  const {
    own,
    averaged = own[0],
    consensusDistance = 0.3,
    megabytes = 2,
    byClass = own.map(tenClasses),
  } = numbers
  const config = parseRunConfig({ testImages: 500, workers: own.length, ...input })
  const events = own.map((accuracy, rank) =>
    evaluationEvent(rank, config.steps, {
      accuracy,
      averagedAccuracy: averaged,
      consensusDistance,
      payloadBytes: megabytes * 1e6,
      classAccuracy: byClass[rank],
    }),
  )
  const workers = own.map((_, rank) => ({
    id: `worker-${rank}`,
    name: `Worker ${rank}`,
    lost: false,
  }))
  return {
    id: 'now',
    config,
    end: 'finished',
    message: '',
    workers,
    shards: null,
    metrics: createMetricsStore(events),
    ...more,
  }
}

/** A kept run with the same number of workers and this accuracy. */
function kept(
  input: RunConfigInput,
  accuracy: number,
  more: Partial<EarlierResult> & { megabytes?: number } = {},
): EarlierResult {
  const { megabytes = 2, ...others } = more
  const config = parseRunConfig({ testImages: 500, workers: 4, ...input })
  const figures = {
    steps: 200,
    seconds: 1,
    accuracy: { mean: accuracy, worst: accuracy, averaged: accuracy },
    sentBytes: megabytes * 1e6,
  }
  return { id: JSON.stringify(input), config, end: 'finished', seats: [], figures, ...others }
}

const four = (accuracy: number): Numbers => ({ own: tenClasses(accuracy).slice(0, 4) })

it('describes the effect of the only setting that differs, and adds an observation', () => {
  const byClass = [0, 1, 2, 3].map((rank) => tenClasses(0.7).with(4, rank === 3 ? 0.02 : 0.8))
  const shards = [0, 1, 2, 3].map((rank) => tenClasses(50).with(4, rank === 3 ? 0 : 50))
  expect(
    describeConclusion(ended({ alpha: 0.1 }, { ...four(0.69), byClass }, { shards }), [
      kept({ alpha: 100 }, 0.92),
    ]),
  ).toBe(
    'With Dirichlet α 0.1 instead of 100, you lost 23 points: the averaged model reaches 69 % test accuracy, not 92 %. ' +
      'Worker 3 never saw an image of “cross”, and has 2 % accuracy on that class.',
  )
})

it('compares with the newest finished run that differs in one setting and kept all its workers', () => {
  const run = ended({ alpha: 0.1 }, four(0.5))
  const lost = [{ id: 'a', name: 'A', lost: true }]
  const earlier = [
    kept({ alpha: 0.1 }, 0.5),
    kept({ alpha: 3, batchSize: 8 }, 0.9),
    kept({ alpha: 4 }, 0.9, { seats: lost }),
    kept({ alpha: 5 }, 0.9, { end: 'stopped' }),
    kept({ alpha: 6, testImages: 300, backend: 'simd' }, 0.9),
    kept({ alpha: 7 }, 0.9),
  ]
  expect(describeConclusion(run, earlier)).toMatch(
    /^With Dirichlet α 0.1 instead of 6, you lost 40 points/,
  )
  expect(describeConclusion(run, [{ ...kept({ alpha: 100 }, 0.9), id: 'now' }])).toMatch(
    /^The averaged model reaches 50 %/,
  )
  expect(describeConclusion(ended({ alpha: 0.1 }, four(0.5), { workers: lost }), earlier)).toMatch(
    /^The averaged model/,
  )
  const joined = Array.from({ length: 5 }, (_, rank) => ({
    id: `tab-${rank}`,
    name: `Tab ${rank}`,
    lost: false,
  }))
  expect(
    describeConclusion(ended({ alpha: 0.1 }, four(0.5), { workers: joined }), earlier),
  ).toMatch(/^The averaged model/)
  expect(describeConclusion(run, [kept({ alpha: 100 }, 0.9, { seats: joined })])).toMatch(
    /^The averaged model/,
  )
})

it('reports no difference if it is within noise', () => {
  const earlier = [kept({ algorithm: { id: 'dmsgd' } }, 0.95, { megabytes: 28 })]
  expect(
    describeConclusion(
      ended({ algorithm: { id: 'gmc' } }, { ...four(0.93), megabytes: 0.35 }),
      earlier,
    ),
  ).toBe(
    'With GMC instead of DMSGD, accuracy is about the same, for 1/80 of the bytes: 93 % and 95 %. Chance alone can make that difference.',
  )
  const run = ended({ topology: 'torus' }, four(0.58))
  const [ring, again] = [kept({}, 0.5), kept({ seed: 1 }, 0.59)]
  expect(describeConclusion(run, [ring])).toMatch(
    /gained 8 points: .* not 50 %, though some of that may be chance\.$/,
  )
  // The ring with another seed is as good as the torus.
  expect(describeConclusion(run, [ring, again])).toMatch(
    /^With topology torus instead of ring, accuracy is about the same: 58 % and 50 %/,
  )
  // The ring was tested on so few images that it may be much better than it seems.
  expect(describeConclusion(run, [kept({ testImages: 20 }, 0.4)])).toMatch(
    /accuracy is about the same: 58 % and 40 %/,
  )
  expect(describeConclusion(ended({ seed: 1 }, four(0.5)), [kept({}, 0.56)])).toMatch(
    /^With another seed, the same settings give 50 % instead of 56 %/,
  )
})

it('relates the change of accuracy to the change of bytes', { tags: 'long' }, () => {
  const local = (localSteps: number) => ({ algorithm: { id: 'd-sum', localSteps } })
  expect(
    describeConclusion(ended(local(10), { ...four(0.7), megabytes: 1 }), [
      kept(local(1), 0.95, { megabytes: 10 }),
    ]),
  ).toMatch(/^With 10 local steps instead of 1, you lost 25 points, for a tenth of the bytes:/)
  expect(
    describeConclusion(ended(local(1), { ...four(0.95), megabytes: 10 }), [
      kept(local(4), 0.7, { megabytes: 2.5 }),
    ]),
  ).toMatch(/^With 1 local step instead of 4, you gained 25 points, for 4 times the bytes:/)
  const price = (now: number, before: number) =>
    /(?:, for (.*) the bytes)?:/.exec(
      describeConclusion(ended(local(1), { ...four(0.95), megabytes: now }), [
        kept(local(4), 0.7, { megabytes: before }),
      ]) ?? '',
    )?.[1]
  expect([price(5, 2), price(2, 5), price(2, 1), price(9, 10), price(1, 3.1)]).toEqual([
    '2.5 times',
    '40 % of',
    'twice',
    undefined,
    'a third of',
  ])
})

it('compares the local models if the workers train no common model', () => {
  const attacked = ended({ attack: 'sign-flip' }, { ...four(0.3), averaged: 0.8 })
  expect(describeConclusion(attacked, [])).toBe(
    'Under attack, the local models reach 30 % test accuracy on average, and the worst of them 30 %.',
  )
  expect(describeConclusion(attacked, [kept({}, 0.9)])).toBe(
    'With the attack “send the opposite”, you lost 60 points: the local models on average reach 30 % test accuracy, not 90 %.',
  )
  expect(
    describeConclusion(
      ended({ algorithm: { id: 'local' } }, { own: [0.4, 0.2], averaged: 0.1 }),
      [],
    ),
  ).toMatch(/^Without exchanging anything, the local models reach 30 % .* worst of them 20 %\.$/)
})

it('reports a class that a worker has learned from the others', () => {
  const shards = [tenClasses(50).with(0, 0), tenClasses(50)]
  expect(describeConclusion(ended({}, { own: [0.8, 0.8] }, { shards }), [])).toMatch(
    /Worker 0 never saw an image of “circle”, and still reaches 80 % accuracy on that class: it learned that from the others\.$/,
  )
  expect(
    describeConclusion(ended({ ownModelTests: 250 }, { own: [0.8, 0.8] }, { shards }), []),
    '25 images of a class',
  ).not.toContain('circle')
  // Nobody is good at it, so the missing pictures explain nothing.
  const byClass = [tenClasses(0.8).with(0, 0.1), tenClasses(0.8).with(0, 0.2)]
  expect(describeConclusion(ended({}, { own: [0.8, 0.8], byClass }, { shards }), [])).not.toContain(
    'never',
  )
  const workers = [0, 1].map((rank) => ({
    id: String(rank),
    name: `Tab ${rank}`,
    lost: rank === 1,
  }))
  expect(describeConclusion(ended({}, { own: [0.8, 0.8] }, { shards, workers }), [])).toMatch(
    /Tab 1 left during the run, and nobody else had images of “circle”\.$/,
  )
})

it('says nothing about a class of the user’s images on which a worker was not tested', () => {
  const byClass = [
    [0.9, 0],
    [0, 0.9],
  ]
  const shards = [
    [30, 0],
    [0, 30],
  ]
  const run = ended(
    { dataset: 'own', classNames: ['cat', 'dog'] },
    { own: [0.7, 0.7], averaged: 0.9, byClass },
    { shards },
  )
  expect(describeConclusion(run, [])).toBe(
    'The averaged model reaches 90 % test accuracy, with a training upload of 2.0 MB per worker.',
  )
})

it('distinguishes equal models, drifted models, and runs that end between two exchanges', () => {
  expect(describeConclusion(ended({}, { own: [0.9, 0.9], consensusDistance: 1e-7 }), [])).toMatch(
    /All workers end with the same model\.$/,
  )
  const apart = { own: [0.5, 0.6], averaged: 0.75 }
  expect(describeConclusion(ended({}, apart), [])).toMatch(
    /local models are at 55 % on average: together they know more than each of them\.$/,
  )
  expect(describeConclusion(ended({ steps: 202 }, apart), [])).toMatch(
    /at 55 %, because the run ended in the middle of a round/,
  )
})

it('describes a run that has no good result', () => {
  expect(describeConclusion(ended({}, { own: [0.12, 0.1] }), [])).toMatch(
    /^Hardly anything has been learned yet: test accuracy is 12 %, and guessing gives 10 %/,
  )
  expect(describeConclusion(ended({}, { own: [0.8] }), [])).toBe(
    'One worker, which trained alone, reaches 80 % test accuracy.',
  )
  expect(describeConclusion(ended({}, four(0.4), { end: 'stopped' }), [])).toMatch(
    /^Stopped after 200 of 200 steps/,
  )
  const rounds = ended({}, four(0.4), { end: 'stopped' })
  expect(describeConclusion({ ...rounds, config: { ...rounds.config, clients: 30 } }, [])).toMatch(
    /^Stopped after 200 of 200 rounds. At round 200, /,
  )
  expect(
    describeConclusion({ ...ended({}, four(0.4)), metrics: createMetricsStore([]) }, []),
  ).toBeNull()
})

it('describes the clients, and not the workers that simulate them', () => {
  const input = {
    clients: 100,
    clientsPerRound: 10,
    rounds: 20,
    algorithm: { id: 'fedavg' },
  } as const
  const run = (more: RunConfigInput, accuracy: number, megabytes: number): EndedRun => {
    const results = {
      accuracy,
      averagedAccuracy: accuracy,
      classAccuracy: tenClasses(accuracy),
      clientsLow: 0.25,
      clientsMedian: 0.75,
      clientsHigh: 1,
    }
    const events = [
      evaluationEvent(0, 20, results),
      finishedEvent(0, 20, { serverScalars: { up: megabytes * 250_000, down: 0 } }),
    ]
    return {
      ...ended({ ...input, ...more }, { own: [accuracy] }),
      metrics: createMetricsStore(events),
    }
  }
  const first = run({}, 0.7, 4)
  expect(describeConclusion(first, [])).toBe(
    'The global model reaches 70 % test accuracy, for which clients would send 4.0 MB. ' +
      'On the clients’ own images, the median accuracy is 75 %, and the 10th percentile is 25 %.',
  )
  const before = {
    ...kept({ ...input, workers: 3 }, 0.7),
    figures: computeRunFigures(first.metrics, first.config),
  }
  expect(describeConclusion(run({ clientsPerRound: 50 }, 0.8, 20), [before])).toMatch(
    /^With 50 clients in a round instead of 10, you gained 10 points, for 5 times the bytes: the global model reaches 80 % test accuracy, not 70 %/,
  )
  expect(describeConclusion(run({ rounds: 10 }, 0.5, 2), [before])).toMatch(
    /^With 10 rounds instead of 20, you lost 20 points, for half the bytes/,
  )
  const hidden = { rounds: 20, privacy: { id: 'dp' }, augment: false } as const
  expect(describeConclusion(run(hidden, 0.5, 2), [])).toMatch(
    /The run can have revealed at most ε = [\d.,]+ about any one client\.$/,
  )
})

it('names the setting with which training diverged', async () => {
  const config = parseRunConfig({
    workers: 2,
    trainImages: 40,
    testImages: 10,
    steps: 60,
    batchSize: 2,
    learningRate: 100,
    weightDecay: 1,
  })
  const done = simulate({
    run: 'diverges',
    config,
    backend: await openBackend(await chooseBackend('simd')),
  })
  const message = await done.then(
    () => '',
    (error: Error) => error.message,
  )
  const failed = { ...ended({}, { own: [0.1, 0.1] }), end: 'failed', config, message } as const
  const earlier = { ...kept({}, 0.9), config: { ...config, learningRate: 0.01 } }
  expect(describeConclusion(failed, [earlier])).toBe(
    'With learning rate 100 instead of 0.01, training diverged.',
  )
  expect(describeConclusion(failed, [])).toBeNull()
  expect(describeConclusion({ ...failed, message: 'no data' }, [earlier])).toBeNull()
})

it('states the privacy budget of a run with differential privacy', () => {
  const private_ = {
    algorithm: { id: 'dmsgd' },
    privacy: { id: 'secure-aggregation-and-dp' },
  } as const
  expect(describeConclusion(ended(private_, four(0.8)), [])).toMatch(
    /at most ε = [\d.]+ about any one image\.$/,
  )
  const hardly = {
    ...private_,
    privacy: { id: 'secure-aggregation-and-dp', noiseMultiplier: 0.1 },
    steps: 5_000,
  } as const
  expect(describeConclusion(ended(hardly, four(0.8)), [])).toMatch(
    /too little noise to limit what the run can have revealed/,
  )
})

it('uses bits per character for language models', () => {
  const text: RunConfigInput = {
    trainImages: 10_000,
    dataset: 'speeches',
    algorithm: { id: 'diloco' },
    workers: 2,
    steps: 100,
  }
  const run = (
    input: RunConfigInput,
    losses: number[],
    averagedLoss: number,
    payloadBytes: number,
  ): EndedRun => ({
    ...ended(input, { own: [0.4, 0.4] }),
    metrics: createMetricsStore(
      losses.map((loss, rank) =>
        evaluationEvent(rank, 100, {
          loss: loss * Math.LN2,
          averagedLoss: averagedLoss * Math.LN2,
          payloadBytes,
        }),
      ),
    ),
  })
  const together = run(text, [2.5, 2.5], 2.5, 3e6)
  expect(describeConclusion(together, [])).toBe(
    'The averaged model has a test loss of 2.50 bits per character, with a training upload of 3.0 MB per worker.',
  )
  const alone: RunConfigInput = { ...text, algorithm: { id: 'local' } }
  const apart = run(alone, [3, 3.2], 3.6, 0)
  expect(describeConclusion(apart, [])).toBe(
    'The local models have a test loss of 3.10 bits per character on average, and the worst of them has 3.20.',
  )
  const before = { ...kept(alone, 0.3), figures: computeRunFigures(apart.metrics, apart.config) }
  expect(describeConclusion(together, [before])).toBe(
    'With DiLoCo instead of Local only, the averaged model has a test loss of 2.50 bits per character, not 3.10.',
  )
  const withFewer = {
    ...kept({ ...text, trainImages: 400 }, 0.3),
    figures: computeRunFigures(run(text, [3, 3], 3, 3e6).metrics, text),
  }
  expect(describeConclusion(together, [withFewer])).toMatch(
    /^With 10,000 training passages instead of 400, /,
  )
  expect(
    describeConclusion(
      { ...together, end: 'stopped', config: { ...together.config, steps: 200 } },
      [],
    ),
  ).toBe(
    'Stopped after 100 of 200 steps. At step 100, the local models have a test loss of 2.50 bits per character on average.',
  )
})
