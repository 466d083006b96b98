// Records what the first screen shows before somebody presses Start: npx tsx
// scripts/tools/record-races.mts, two minutes on two cores.
import { writeFileSync } from 'node:fs'
import { createRaceConfig, RACE_ALPHAS, type RaceEvaluation } from '../../src/app/lab/run/race.ts'
import { simulate } from '../../src/cluster/index.ts'
import { chooseBackend, openBackend, type RunConfig } from '../../src/engine/index.ts'

const FILE = new URL('../../src/app/front/recorded-races.json', import.meta.url)
const backend = await openBackend(await chooseBackend('simd'))

async function record(config: RunConfig): Promise<RaceEvaluation[]> {
  const moments = new Map<number, { step: number; accuracies: number[]; takes: string[] }>()
  const at = (step: number) => {
    const moment = moments.get(step) ?? { step, accuracies: [], takes: [] }
    moments.set(step, moment)
    return moment
  }
  await simulate({
    run: 'race',
    config,
    backend,
    onEvent: (event) => {
      if (event.type === 'evaluation') at(event.step).accuracies[event.rank] = event.accuracy
    },
    onInsight: (insight) => {
      if (insight.type === 'predictions')
        at(insight.step).takes[insight.rank] = insight.strip.classes.join('')
    },
  })
  return [...moments.values()].map(({ step, accuracies, takes }) => ({
    step,
    accuracy: Number(
      (accuracies.reduce((sum, one) => sum + one, 0) / accuracies.length).toFixed(3),
    ),
    ...(config.algorithm.id === 'local' ? {} : { takes }),
  }))
}

const races = []
for (const alpha of RACE_ALPHAS) {
  races.push({
    alpha,
    alone: await record(createRaceConfig(alpha, 'alone')),
    together: await record(createRaceConfig(alpha, 'together')),
  })
  process.stdout.write(
    `alpha ${alpha}: alone ${races.at(-1)?.alone.at(-1)?.accuracy}, together ${races.at(-1)?.together.at(-1)?.accuracy}\n`,
  )
}
writeFileSync(FILE, `${JSON.stringify(races)}\n`)
