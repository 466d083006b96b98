import { isEmbedded } from '../../../app/api/base.ts'
import { loadLastShownRun, loadTrainedModel, type Session, useLab } from '../../../app/api/lab.ts'
import { getModelModality, logIgnored } from '../../../engine/index.ts'
import { getModelRelay } from '../room/model-relay.ts'
import { isTableModel, type TableModel } from '../tables/findings.ts'
import { receiveImageModel } from './images/taught-models.ts'
import { startTeachingSync } from './images/teaching.ts'
import { offerTabExamples } from './own-examples.ts'
import { receiveTableModel, startTableSync } from './tables/learning.ts'
import { startOwnTextsSync } from './text/share-own-texts.ts'
import { startTextSampling } from './text/text-samples.ts'
import { followTextRuns, openLanguageModel, receiveLanguageModel } from './text/writing-store.ts'

/**
 * Starts the background work for the user's own data: announcing to the room how much this tab has,
 * storing it, and receiving the models that other tabs have trained.
 */
export function connectOwnData({ tab, createBackgroundRun }: Session): void {
  tab.offerExamples(offerTabExamples)
  startTextSampling()
  followTextRuns()
  if (isEmbedded) return
  void startTeachingSync(tab, createBackgroundRun())
  startOwnTextsSync(tab)
  startTableSync(tab)
  const receiverByModality = {
    images: receiveImageModel,
    embeddings: receiveImageModel,
    text: receiveLanguageModel,
    tabular: receiveTableModel,
  }
  getModelRelay(tab).listen((trainedModel) =>
    receiverByModality[getModelModality(trainedModel).id](trainedModel as TableModel),
  )
  restoreLastModel().catch(logIgnored('storage', 'restoring the last model'))
}

/** Shows the model of texts or a table from before a reload. Images are stored with their models. */
async function restoreLastModel(): Promise<void> {
  const run = await loadLastShownRun()
  const isRestored = run?.config.dataset === 'own-texts' || run?.config.dataset === 'own-table'
  const trainedModel = isRestored && (await loadTrainedModel(run))
  if (!trainedModel || useLab.getState().run) return
  if (isTableModel(trainedModel)) receiveTableModel(trainedModel)
  else openLanguageModel(trainedModel, run.name)
}
