import { isEmbedded } from '../../../app/api/base.ts'
import type { Session } from '../../../app/api/lab.ts'
import { getModelModality } from '../../../engine/index.ts'
import { getModelRelay } from '../room/model-relay.ts'
import type { TableModel } from '../tables/findings.ts'
import { receiveImageModel, startTeachingSync } from './images/teaching.ts'
import { buildTabExamples } from './own-examples.ts'
import { receiveTableModel, startTableSync } from './tables/learning.ts'
import { startOwnTextsSync } from './text/share-own-texts.ts'
import { startTextSampling } from './text/text-samples.ts'
import { receiveLanguageModel } from './text/writing-store.ts'

/**
 * Starts the background work for the user's own data: announcing to the room how much this tab has,
 * storing it for a reload, and receiving the models that other tabs have trained.
 */
export function connectOwnData({ tab, createBackgroundRun }: Session): void {
  tab.offerExamples(buildTabExamples)
  startTextSampling()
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
}
