import { isEmbedded } from '../../../app/api/base.ts'
import {
  loadLastShownRun,
  loadRecording,
  loadTrainedModel,
  openReplay,
  restorePage,
  type Session,
  useLab,
} from '../../../app/api/lab.ts'
import { getModelModality, logIgnored } from '../../../engine/index.ts'
import { getModelRelay } from '../room/model-relay.ts'
import { isTableModel, type TableModel } from '../tables/findings.ts'
import { receiveImageModel } from './images/taught-models.ts'
import { startTeachingSync } from './images/teaching.ts'
import { offerTabExamples } from './own-examples.ts'
import { getItemKey } from './stored/item-keys.ts'
import { receiveTableModel, startTableSync } from './tables/learning.ts'
import { tableTexts } from './tables/texts.ts'
import { startOwnTextsSync } from './text/share-own-texts.ts'
import { startTextSampling } from './text/text-samples.ts'
import { followTextRuns, receiveLanguageModel } from './text/writing-store.ts'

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
    tabular: (model: TableModel) => receiveTableModel(model, tableTexts.origin.room),
  }
  getModelRelay(tab).listen((trainedModel) =>
    receiverByModality[getModelModality(trainedModel).id](trainedModel as TableModel),
  )
  restoreLastRun().catch(logIgnored('storage', 'restoring the last run'))
}

/**
 * Shows the run on texts or tables from before a reload, with its model. Images are stored with
 * their models, and a table with its results.
 */
async function restoreLastRun(): Promise<void> {
  const run = await loadLastShownRun()
  if (run?.config.dataset !== 'own-texts' && run?.config.dataset !== 'own-table') return
  const [{ metrics, insight }, trainedModel] = await Promise.all([
    loadRecording(run),
    loadTrainedModel(run),
  ])
  const { run: shownRun, screen, view } = useLab.getState()
  if (shownRun) return
  openReplay(run, metrics, insight, 'own run')
  restorePage({ screen, view })
  if (trainedModel && isTableModel(trainedModel) && !getItemKey('table'))
    receiveTableModel(trainedModel, tableTexts.origin.run(run.name))
}
