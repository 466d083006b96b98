import { ensureBackbone } from '../src/cli/datasets/backbone.ts'
import { type RunSummary, simulate } from '../src/cluster/index.ts'
import { chooseBackend, openBackend, resolveStored } from '../src/engine/index.ts'
import { dataSources } from '../src/extras/data.ts'
import { expect, type Tab } from './lab-fixture.ts'

/**
 * Computes a run in Node, in one thread. The tests in src/cluster/threads show that more threads
 * give the same result.
 */
export async function inNode(shown: Pick<RunSummary, 'config'>): Promise<RunSummary> {
  const config = resolveStored(shown.config).config
  const backend = await openBackend(await chooseBackend(config.backend))
  return (
    await simulate({
      run: 'in Node',
      config,
      backend,
      dataAccess: { loadBackbone: ensureBackbone, sources: dataSources },
    })
  ).summary
}

/**
 * Checks that the tab's last run has the same result to the last bit, for the same bytes, as in
 * Node.
 */
export async function expectSameInNode(tab: Tab, what: string): Promise<void> {
  const shown = await tab.summary()
  if (!shown) throw new Error(`${what}: the tab shows no run`)
  const expected = await inNode(shown)
  expect(shown.status, what).toBe('finished')
  expect(shown.parametersSha256, what).toBe(expected.parametersSha256)
  expect(shown.accuracy, what).toEqual(expected.accuracy)
  expect(shown.sentBytes.payload, what).toBe(expected.sentBytes.payload)
  expect(shown.sentBytes.byKind, what).toEqual(expected.sentBytes.byKind)
  expect(shown.relativeCommunicationCost, what).toBe(expected.relativeCommunicationCost)
}
