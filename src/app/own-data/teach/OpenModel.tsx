import { keyFor } from '../../../cluster/index.ts'
import { isTextModel, LabError, type TrainedModel } from '../../../engine/index.ts'
import { useActions } from '../../lab/actions.ts'
import { tableTexts } from '../../lab/own-data/table-texts.ts'
import { teachTexts as words } from '../../lab/own-data/teach-texts.ts'
import { useLab } from '../../lab/store.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { openTaught } from './taught-models.ts'

/** Opens a model from a file, to try it and to continue training from it. A room without classes gets those of the model. */
export function OpenModel() {
  const { nameClass } = useActions()
  const open = async (trained: TrainedModel, name: string) => {
    if (isTextModel(trained.model)) throw new LabError('model', words.onlyPictures(trained.model))
    if (trained.layout) throw new LabError('model', tableTexts.noModelOfPictures)
    openTaught(trained, name)
    if (useLab.getState().room.classes.length > 0) return
    for (const name of trained.classNames) await nameClass(keyFor(useLab.getState().room.classes, name), name)
  }
  return <OpenModelButton onOpen={open} />
}
