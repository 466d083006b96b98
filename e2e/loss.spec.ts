import { faults, Swarm } from './faults.ts'
import { expect, test } from './lab-fixture.ts'

// These faults happen one after the other in the same run. `npm run faults` repeats them many
// times, together with others.
const faultNames = [
  'joined mid-run',
  'training worker dead',
  'host reloaded',
  'worker closed',
  'host closed',
]

test('a run goes on, whatever happens to its tabs, and they say what it was', async ({
  context,
}) => {
  const swarm = new Swarm(context, 120_000, { paceMs: 1_500, config: { steps: 80 } })
  try {
    await swarm.begin()
    for (const name of faultNames)
      await test.step(name, async () => {
        await faults.find((fault) => fault.name === name)?.strike(swarm)
        await swarm.goOn()
        if (name !== 'host reloaded') return
        const host = await swarm.host()
        const hasBeginning = async () =>
          (await host.metrics()).some((event) => event.type === 'step' && event.step === 1)
        await expect.poll(hasBeginning).toBe(true)
      })
    await swarm.finish()
    const [first, ...others] = swarm.tabs
    expect(others).toHaveLength(1)
    const views = (await first.metrics()).filter((event) => event.type === 'view')
    const messages = [...new Map(views.map(({ view, message }) => [view, message])).values()]
    // If two tabs connect to each other at the same time, one of the two channels is closed again,
    // which may cause such messages.
    expect(
      messages
        .filter((message) => !/connection to another worker|Messages were lost/.test(message))
        .map((message) => message.replace(/ It has lost most examples.*/, '')),
    ).toEqual([
      'Tab 4 trains from now on. The run goes on with 4 workers.',
      'Tab 4: its training worker broke down, and another one goes on.',
      'Tab 1 is gone: it left the room. The run goes on with 3 workers.',
      'Tab 1 trains from now on. The run goes on with 4 workers.',
      'Tab 4 is gone: it left the room. The run goes on with 3 workers.',
      'Tab 1 is gone: it left the room. The run goes on with 2 workers.',
    ])
    for (const { problems } of swarm.tabs) expect(problems).toEqual([])
  } finally {
    await swarm.end()
  }
})
