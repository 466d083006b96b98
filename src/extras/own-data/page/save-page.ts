import { downloadFile } from '../../../app/api/base.ts'
import { addToLog } from '../../../app/api/lab.ts'
import { fetchBackbone } from '../../../cluster/index.ts'
import { getErrorMessage, type TrainedModel, usesBackbone } from '../../../engine/index.ts'
import { writeClassifierPage } from '../inference/write-page.ts'
import { getDatasetsUrl } from './images/embeddings.ts'
import { teachTexts } from './images/texts.ts'
/** Saves a standalone page that runs a model offline. A failure is reported in the log. */
export async function saveModelPage(name: string, trained: TrainedModel): Promise<void> {
  try {
    const response = await fetch(new URL('classifier.html', document.baseURI))
    if (!response.ok) throw new Error(`${response.status} ${response.statusText}`)
    const packedBackbone = usesBackbone(trained) ? await fetchBackbone(getDatasetsUrl()) : undefined
    downloadFile(
      `${name}.html`,
      new Blob([writeClassifierPage(await response.text(), trained, packedBackbone)]),
    )
  } catch (error) {
    addToLog('error', teachTexts.noPage(getErrorMessage(error)))
  }
}
