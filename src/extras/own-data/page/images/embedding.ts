import { isActive } from '../../../../app/api/base.ts'
import { type LabState, useLab } from '../../../../app/api/lab.ts'
import type { About } from '../../../../cluster/index.ts'
import { backbone, logIgnored } from '../../../../engine/index.ts'
import { openPhotos, rowOf, rows, usePhotos } from './embeddings.ts'
import { friendsIn } from './friends.ts'
import { useOwnPictures } from './own-images.ts'

/**
 * Shows this tab's pictures to the backbone as they come, so that training can begin at once.
 * Nothing is downloaded before somebody teaches.
 */
export function keepLooking(): void {
  let isLooking = false
  const look = async (): Promise<void> => {
    const { room, screen, run } = useLab.getState()
    const { network } = usePhotos.getState()
    const waiting = withoutRows()
    usePhotos.setState({ waiting: waiting.length })
    // Only the second class shows whether simulated friends will draw.
    const isTeaching =
      mayUsePhotos(room) && (waiting.length > 0 || (screen === 'teach' && room.classes.length > 1))
    // The state of the network says what has failed.
    if (isTeaching && network.phase === 'unasked')
      return openPhotos().then(look, logIgnored('data', 'loading the backbone'))
    // A run needs the CPU more.
    if (isLooking || network.phase !== 'ready' || waiting.length === 0 || isActive(run)) return
    isLooking = true
    await rowOf(waiting[0]).catch(logIgnored('data', 'embedding an image'))
    isLooking = false
    void look()
  }
  useOwnPictures.subscribe(look)
  usePhotos.subscribe(
    ({ network }, before) =>
      network.phase !== before.network.phase && network.phase === 'ready' && look(),
  )
  useLab.subscribe(({ room, screen, run, datasets }, before) => {
    const hasCome =
      datasets[backbone.folder]?.state === 'ready' &&
      before.datasets[backbone.folder]?.state !== 'ready'
    if (hasCome && usePhotos.getState().network.phase === 'missing')
      usePhotos.setState({ network: { phase: 'unasked' } })
    if (
      hasCome ||
      room !== before.room ||
      screen !== before.screen ||
      run?.phase !== before.run?.phase
    )
      void look()
  })
  void look()
}

/** This tab's pictures of the room's classes that the network has not seen. */
function withoutRows(): Uint8Array[] {
  const { room } = useLab.getState()
  const keys = new Set(room.classes.map(({ key }) => key))
  const own = useOwnPictures
    .getState()
    .pictures.flatMap(({ key, bytes }) => (keys.has(key) ? [bytes] : []))
  return own.filter((picture) => !rows.has(picture))
}

/**
 * Beside the neat drawings of simulated friends, the network would also tell by the hand who has
 * drawn something, and do no better than pixels.
 */
export const mayUsePhotos = (room: LabState['room']): boolean => friendsIn(room).length === 0

/** What this tab tells the room about its backbone. */
export function photosSaid(
  { network: { phase }, waiting } = usePhotos.getState(),
): NonNullable<About['photos']> {
  if (phase === 'missing' || (phase === 'unasked' && waiting === 0)) return 'missing'
  return phase === 'ready' && waiting === 0 ? 'ready' : 'busy'
}
