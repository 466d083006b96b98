/*
 * Embeds this tab's images with the pretrained backbone in the background, while the user is still
 * collecting them, so that training can begin at once.
 */

import { isActive } from '../../../../app/api/base.ts'
import { type LabState, useLab } from '../../../../app/api/lab.ts'
import type { About } from '../../../../cluster/index.ts'
import { backbone, logIgnored } from '../../../../engine/index.ts'
import { embeddingByImage, embedImage, openBackboneThread, useBackbone } from './embeddings.ts'
import { listSimulatedFriends } from './friends.ts'
import { useOwnImages } from './own-images.ts'

/**
 * Starts the background embedding. The backbone is downloaded only once somebody collects images.
 */
export function startBackgroundEmbedding(): void {
  let isEmbedding = false
  const embedNext = async (): Promise<void> => {
    const { room, screen, run } = useLab.getState()
    const { backboneState } = useBackbone.getState()
    const pendingImages = listUnembeddedImages()
    useBackbone.setState({ pendingCount: pendingImages.length })
    // The download waits for images or a second class. Only then is it known whether simulated
    // workers will join, with whom the backbone is not used.
    const isBackboneNeeded =
      canUseBackbone(room) &&
      (pendingImages.length > 0 || (screen === 'teach' && room.classes.length > 1))
    // `unasked` means that nothing has needed the backbone yet. A failure to load it is shown
    // through the backbone's state.
    if (isBackboneNeeded && backboneState.phase === 'unasked')
      return openBackboneThread().then(embedNext, logIgnored('data', 'loading the backbone'))
    // Embedding pauses during a run, which needs the CPU.
    if (
      isEmbedding ||
      backboneState.phase !== 'ready' ||
      pendingImages.length === 0 ||
      isActive(run)
    )
      return
    isEmbedding = true
    await embedImage(pendingImages[0]).catch(logIgnored('data', 'embedding an image'))
    isEmbedding = false
    void embedNext()
  }
  useOwnImages.subscribe(embedNext)
  useBackbone.subscribe(
    ({ backboneState }, previous) =>
      backboneState.phase !== previous.backboneState.phase &&
      backboneState.phase === 'ready' &&
      embedNext(),
  )
  useLab.subscribe(({ room, screen, run, datasets }, previous) => {
    const hasBecomeAvailable =
      datasets[backbone.folder]?.state === 'ready' &&
      previous.datasets[backbone.folder]?.state !== 'ready'
    if (hasBecomeAvailable && useBackbone.getState().backboneState.phase === 'missing')
      useBackbone.setState({ backboneState: { phase: 'unasked' } })
    if (
      hasBecomeAvailable ||
      room !== previous.room ||
      screen !== previous.screen ||
      run?.phase !== previous.run?.phase
    )
      void embedNext()
  })
  void embedNext()
}

/** Returns this tab's images of the room's classes that have no embedding yet. */
function listUnembeddedImages(): Uint8Array[] {
  const { room } = useLab.getState()
  const classKeys = new Set(room.classes.map(({ key }) => key))
  const ownImages = useOwnImages
    .getState()
    .pictures.flatMap(({ key, bytes }) => (classKeys.has(key) ? [bytes] : []))
  return ownImages.filter((image) => !embeddingByImage.has(image))
}

/**
 * The backbone is not used with the simulated workers ("friends") that join a user who is alone.
 * Their drawings are neater than a person's, so the embeddings would also encode who drew an image,
 * and do no better than pixels.
 */
export const canUseBackbone = (room: LabState['room']): boolean =>
  listSimulatedFriends(room).length === 0

/** Returns the status of the backbone that this tab announces to the room. */
export function getBackboneStatus(
  { backboneState: { phase }, pendingCount } = useBackbone.getState(),
): About['backbone'] {
  if (phase === 'missing' || (phase === 'unasked' && pendingCount === 0)) return 'missing'
  return phase === 'ready' && pendingCount === 0 ? 'ready' : 'busy'
}
