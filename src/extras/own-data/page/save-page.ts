import { downloadFile } from '../../../app/api/base.ts'
import { addToLog } from '../../../app/api/lab.ts'
import { fetchBackbone } from '../../../cluster/index.ts'
import { getErrorMessage, type TrainedModel, usesBackbone } from '../../../engine/index.ts'
import { writeClassifierPage } from '../inference/write-page.ts'
import { datasetsUrl } from './images/embeddings.ts'
import { teachTexts } from './images/texts.ts'
/** Saves a page that uses a model offline. The log says why if that is not possible. */
export async function savePage(name: string, trained: TrainedModel): Promise<void> {
  try {
    const answer = await fetch(new URL('classifier.html', document.baseURI))
    if (!answer.ok) throw new Error(`${answer.status} ${answer.statusText}`)
    const network = usesBackbone(trained) ? await fetchBackbone(datasetsUrl()) : undefined
    downloadFile(
      `${name}.html`,
      new Blob([writeClassifierPage(await answer.text(), trained, network)]),
    )
  } catch (error) {
    addToLog('error', teachTexts.noPage(getErrorMessage(error)))
  }
}
