import { isActive } from '../../../app/api/base.ts'
import {
  addToLog,
  openView,
  prepareLanguageModelRun,
  showScreen,
  useLab,
} from '../../../app/api/lab.ts'
import { isShowingTextRun } from '../../../app/api/records.ts'
import { readSafetensors, type Tab } from '../../../cluster/index.ts'
import { isTextModel, LabError, type TrainedModel } from '../../../engine/index.ts'
import { createClassKey, nameClass } from '../room/taught-classes.ts'
import { isTableModel } from '../tables/findings.ts'
import { openTaughtModel } from './images/taught-models.ts'
import { teachTexts } from './images/texts.ts'
import { receiveTableModel } from './tables/learning.ts'
import { tableTexts } from './tables/texts.ts'
import { writingTexts } from './text/texts.ts'
import { openLanguageModel } from './text/writing-store.ts'

/** Shows the model in a safetensors file on the screen for its kind of data. */
export async function openModelFile(file: File, tab: Tab): Promise<void> {
  try {
    await showModel(readSafetensors(new Uint8Array(await file.arrayBuffer())), file.name, tab)
  } catch (error) {
    addToLog(
      'error',
      error instanceof LabError
        ? `${file.name} ${error.message}.`
        : teachTexts.notOpened(file.name, String(error)),
    )
  }
}

async function showModel(trainedModel: TrainedModel, name: string, tab: Tab): Promise<void> {
  if (isTableModel(trainedModel)) {
    receiveTableModel(trainedModel, tableTexts.origin.file(name))
    return showScreen('table')
  }
  if (isTextModel(trainedModel.model)) {
    // The view for writing exists only beside the settings of a run on texts.
    if (!isShowingTextRun(useLab.getState())) {
      if (isActive(useLab.getState().run)) throw new LabError('model', writingTexts.openedDuringRun)
      prepareLanguageModelRun('own-texts')
    }
    openLanguageModel(trainedModel, name)
    return openView('predictions')
  }
  openTaughtModel(trainedModel, name)
  showScreen('teach')
  // A room without classes gets those of the model.
  if (useLab.getState().room.classes.length > 0) return
  for (const className of trainedModel.classNames)
    await nameClass(
      tab.coordinator,
      createClassKey(useLab.getState().room.classes, className),
      className,
    )
}
