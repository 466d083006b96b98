import { useEffect, useState } from 'react'
import { isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { isPretrained, logIgnored, type TrainedModel } from '../../../../engine/index.ts'
import { useDataActions } from '../actions.ts'
import { mayUsePhotos, photosSaid } from './embedding.ts'
import { usePhotos } from './embeddings.ts'
import { friendsIn } from './friends.ts'
import { forgetOpened, useTaught } from './taught-models.ts'
import { adviceOn, nextRunIn, photoAdviceOn, pictureSizeIn, type Way } from './teaching-run.ts'

export type NextRun = ReturnType<typeof useNextRun>

/**
 * What the user has chosen for the room's next run, what follows from that, and how to start it.
 */
export function useNextRun(onStart: () => void) {
  const actions = useDataActions()
  const room = useLab((state) => state.room)
  const last = useLab((state) => state.run?.config)
  const opened = useTaught((state) => state.opened)
  const advice = adviceOn(room)
  const steered = isLockedByOtherTab(room)
  const backbone = useBackboneChoice(opened?.trained)
  // Until somebody chooses here, the room's next run looks as closely as its last one.
  const [chosen, setClosely] = useState<boolean | null>(null)
  const closely = chosen ?? (last?.pictureSize === 64 && last.startFrom !== 'photos')
  const pixels = pictureSizeIn(room, closely)
  const canStart = advice.missing === null && !steered

  const usual: Way = isPretrained(opened?.trained.model)
    ? { from: 'fine-tuning' }
    : backbone.isUsed
      ? { from: 'embeddings' }
      : { from: 'pixels', size: pixels.size }
  const start = (way: Way = usual) => {
    onStart()
    const config = nextRunIn(room, way, opened?.trained)
    const started = opened
      ? actions.startFrom(opened.trained, config)
      : actions.start(config, friendsIn(room).length > 0)
    // A refusal appears as a notice.
    started.then(forgetOpened, logIgnored('run', 'starting a run'))
  }
  // Training waits for the images that tabs are still embedding, and then begins by itself.
  const [isWaiting, setWaiting] = useState(false)
  useEffect(() => {
    if (!isWaiting || backbone.mustWait) return
    setWaiting(false)
    if (canStart) start()
  })
  const press = () => (backbone.mustWait ? setWaiting(!isWaiting) : start())
  return {
    ...advice,
    opened,
    steered,
    canStart,
    backbone,
    closely,
    setClosely,
    sizeText: pixels.text,
    isWaiting,
    press,
    start,
  }
}

/** Whether the next run starts from the backbone. A model from a file decides that itself. */
function useBackboneChoice(opened?: TrainedModel) {
  const room = useLab((state) => state.room)
  const here = usePhotos(photosSaid)
  const [isWanted, setWanted] = useState(true)
  const { lacking, busy } = photoAdviceOn(room)
  const isAvailable = mayUsePhotos(room) && here !== 'missing' && lacking.length === 0
  const isUsed = opened ? opened.rowsFrom !== undefined : isAvailable && isWanted
  return {
    here,
    lacking,
    busy,
    isAvailable,
    isWanted,
    setWanted,
    isUsed,
    mustWait: isUsed && (here === 'busy' || busy.length > 0),
  }
}
