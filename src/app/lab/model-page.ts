import { trainedIn, writePage } from '../../cluster/index.ts'
import { messageOf, type TrainedModel } from '../../engine/index.ts'
import { download, fileNameOf } from '../base/download.ts'
import type { ShownRun } from '../base/state.ts'
import { runTitle } from '../record/past-runs/kept-run.ts'
import { teachTexts } from './own-data/teach-texts.ts'
import { useInsight } from './predictions/insight-store.ts'
import { addToLog } from './store.ts'

/** Returns everyone's model of a run's last evaluation, and a name for its files. Null if this page does not have it. */
export function useTrained(run: ShownRun | null): { trained: TrainedModel; name: string } | null {
  // All workers have the same mean.
  const model = useInsight((shown) => (run && shown.run === run.id ? shown.models.values().next().value : undefined))
  return run && model ? { trained: trainedIn(run.config, model.averaged), name: fileNameOf(runTitle(run.config), Date.now()) } : null
}

/** Saves a page that uses a model offline. The log says why if that is not possible. */
export async function savePage(name: string, trained: TrainedModel): Promise<void> {
  try {
    const answer = await fetch(new URL('classifier.html', document.baseURI))
    if (!answer.ok) throw new Error(`${answer.status} ${answer.statusText}`)
    download(`${name}.html`, new Blob([writePage(await answer.text(), trained)]))
  } catch (error) {
    addToLog('error', teachTexts.noPage(messageOf(error)))
  }
}
