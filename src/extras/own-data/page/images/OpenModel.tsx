import { useLab } from '../../../../app/api/lab.ts'
import { isTextModel, LabError, type TrainedModel } from '../../../../engine/index.ts'
import { createClassKey } from '../../room/taught-classes.ts'
import { useDataActions } from '../actions.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { tableTexts } from '../tables/texts.ts'
import { openTaughtModel } from './taught-models.ts'
import { teachTexts as words } from './texts.ts'

/**
 * Opens a model from a file, to try it and to continue training from it. A room without classes
 * gets those of the model.
 */
export function OpenModel() {
  const { nameClass } = useDataActions()
  const open = async (trainedModel: TrainedModel, name: string) => {
    if (isTextModel(trainedModel.model))
      throw new LabError('model', words.notAnImageModel(trainedModel.model))
    // Only a model of tabular data has a `layout`.
    if (trainedModel.layout) throw new LabError('model', tableTexts.notAnImageModel)
    openTaughtModel(trainedModel, name)
    if (useLab.getState().room.classes.length > 0) return
    for (const name of trainedModel.classNames)
      await nameClass(createClassKey(useLab.getState().room.classes, name), name)
  }
  return <OpenModelButton onOpen={open} />
}
