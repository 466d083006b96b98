import { openCluster } from '../src/cli/tabs/open-cluster.ts'
import { expect, Tab, test } from './lab-fixture.ts'

test('a script follows its run through a reload, whose summary names it and keeps the sent bytes', async ({
  browser,
  server,
}) => {
  const cluster = await openCluster(browser, { tabs: 2, lab: server.url })
  try {
    const [first, second] = cluster.pages.map((page) => new Tab(page))
    await second.slowDown(500)
    const run = cluster.train({
      model: 'logistic',
      localSteps: 1,
      steps: 200,
      batchSize: 2,
      trainImages: 200,
      testImages: 20,
      evaluateEvery: 0,
    })
    const disturb = async () => {
      await second.waitForStep(6)
      expect((await second.summary())?.status).toBe('unfinished')
      await first.page.reload()
      await expect.poll(async () => (await second.state()).run?.message).toContain('from now on')
      await second.slowDown(0)
    }
    const steps: { step: number; payloadBytes: number }[] = []
    const collect = async () => {
      for await (const event of run)
        if (event.type === 'step' && event.rank === 0) steps.push(event)
    }
    await Promise.all([disturb(), collect()])
    expect((await run).summary).toMatchObject({
      status: 'finished',
      warnings: expect.arrayContaining([
        expect.stringMatching(/^The workers changed at step \d+: .* lost most examples of/),
        expect.stringContaining('from now on'),
      ]),
    })
    expect(steps.at(-1)?.step).toBe(200)
    for (const [index, next] of steps.slice(1).entries()) {
      expect(next.step).toBeGreaterThan(steps[index].step)
      expect(next.payloadBytes).toBeGreaterThan(steps[index].payloadBytes)
    }
  } finally {
    await cluster.close()
  }
})

test('a broker that closes sockets for incomplete candidates keeps that of a quiet tab', async ({
  context,
  openTabs,
}) => {
  let acceptedProbes = 0
  let refusedProbes = 0
  await context.routeWebSocket(/peerjs/, (socket) => {
    const server = socket.connectToServer()
    socket.onMessage((text) => {
      const { type, payload } = JSON.parse(String(text))
      if (type !== 'CANDIDATE') return server.send(text)
      if (payload.type !== 'data' || !payload.connectionId || !payload.candidate?.candidate) {
        refusedProbes++
        return socket.close()
      }
      acceptedProbes++
      server.send(text)
    })
  })
  await openTabs(1, '', 0)
  await expect.poll(() => acceptedProbes + refusedProbes).toBeGreaterThan(1)
  expect(refusedProbes).toBe(0)
})
