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
  const open = async (trained: TrainedModel, name: string) => {
    if (isTextModel(trained.model))
      throw new LabError('model', words.notAnImageModel(trained.model))
    if (trained.layout) throw new LabError('model', tableTexts.notAnImageModel)
    openTaughtModel(trained, name)
    if (useLab.getState().room.classes.length > 0) return
    for (const name of trained.classNames)
      await nameClass(createClassKey(useLab.getState().room.classes, name), name)
  }
  return <OpenModelButton onOpen={open} />
}
