import { toModelWithProvenance } from '../../../cluster/index.ts'
import { computePrivacyBudget, isPersonalized, type TrainedModel } from '../../../engine/index.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { loadModels, loadResults } from './stored-runs.ts'

/**
 * Loads the averaged model of a stored run, or a worker's local model if the run is personalized.
 * Resolves with null if the run has none.
 */
export async function loadTrainedModel(run: ArchivedRun): Promise<TrainedModel | null> {
  const { id, config, simulated } = run
  const models = await loadModels(id)
  if (!models) return null
  const budget = computePrivacyBudget(config, simulated, (await loadResults(run)).lastEvents())
  return toModelWithProvenance(
    config,
    isPersonalized(config) ? models.own : models.averaged,
    budget,
  )
}
