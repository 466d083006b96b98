import { parseRunConfig, type RunConfig } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { ArchivedRun } from './archive.ts'

export const createFinishedRun = (
  id: string,
  config: RunConfig = parseRunConfig({}),
): ShownRun => ({
  id,
  config,
  phase: 'finished',
  workers: [],
  shards: null,
  parameters: null,
  message: '',
  simulation: null,
})

export const createArchivedRun = (id: string, endedAtMs: number): ArchivedRun => ({
  id,
  name: id,
  end: 'finished',
  message: '',
  endedAtMs,
  simulated: true,
  config: parseRunConfig({}),
  seats: [],
  backends: [],
  shards: null,
  parameters: null,
  figures: { steps: 1, seconds: 1, accuracy: null, sentBytes: 0 },
})
