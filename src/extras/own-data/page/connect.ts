import { isEmbedded } from '../../../app/api/base.ts'
import type { Session } from '../../../app/api/lab.ts'
import { getModelModality } from '../../../engine/index.ts'
import { getModelRelay } from '../room/model-relay.ts'
import type { TableModel } from '../tables/findings.ts'
import { keepTeaching, takeShared } from './images/teaching.ts'
import { ownExamplesFor } from './own-examples.ts'
import { keepTables, takeTableModel } from './tables/learning.ts'
import { keepOwnTexts } from './text/share-own-texts.ts'
import { keepTextSamples } from './text/text-samples.ts'
import { takeWriter } from './text/writing-store.ts'

/**
 * From now on, the page tells its room what it has of own data, keeps that for a reload, and takes
 * the models that others have trained.
 */
export function connectOwnData({ tab, createBackgroundRun }: Session): void {
  tab.offerExamples(ownExamplesFor)
  keepTextSamples()
  if (isEmbedded) return
  void keepTeaching(tab, createBackgroundRun())
  keepOwnTexts(tab)
  keepTables(tab)
  const takers = {
    images: takeShared,
    embeddings: takeShared,
    text: takeWriter,
    tabular: takeTableModel,
  }
  getModelRelay(tab).listen((trained) =>
    takers[getModelModality(trained).id](trained as TableModel),
  )
}
