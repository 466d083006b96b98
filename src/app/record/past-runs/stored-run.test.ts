import { expect, it } from 'vitest'
import { parseRunConfig, type RunConfigInput } from '../../../engine/index.ts'
import { formatRunTitle } from './stored-run.ts'

it('names the topology in the title only if the algorithm gossips over it', () => {
  const titleOf = (config: RunConfigInput) => formatRunTitle(parseRunConfig(config))
  expect(titleOf({})).toBe('D-SUM, ring, 4 workers, Shapes-10, α 0.5')
  expect(titleOf({ workers: 1 })).toBe('D-SUM, 1 worker, Shapes-10, α 0.5')
  expect(titleOf({ algorithm: { id: 'gmc' }, partition: 'iid' })).toBe(
    'GMC, 4 workers, Shapes-10, IID',
  )
  expect(titleOf({ algorithm: { id: 'fedavg' }, clients: 50 })).toBe(
    'FedAvg (local SGD), 50 clients, Shapes-10, α 0.5',
  )
  expect(titleOf({ algorithm: { id: 'local' } })).toBe('Local only, 4 workers, Shapes-10, α 0.5')
})
