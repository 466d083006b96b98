/*
 * A room hears only a rounded total of each tab's images. The tabs of one browser have one owner, so
 * they tell each other their counts by class, on a channel that never leaves the browser.
 */

import { useMemo } from 'react'
import { create } from 'zustand'
import type { ShownRoom } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import type { ImageCounts } from '../../room/taught-classes.ts'

type CountsByTab = Record<string, ImageCounts>

const useCountsByTab = create<CountsByTab>()(() => ({}))

/** Listens to the other tabs of this browser. Returns a function that tells them this tab's counts. */
export function shareCountsOnDevice(selfId: string): (counts: ImageCounts) => void {
  const channel = new BroadcastChannel('tabswarm-image-counts')
  const post = () => channel.postMessage({ [selfId]: useCountsByTab.getState()[selfId] ?? [] })
  channel.onmessage = ({ data }: MessageEvent<CountsByTab | 'hello'>) =>
    data === 'hello' ? post() : useCountsByTab.setState(data)
  channel.postMessage('hello')
  return (counts) => {
    useCountsByTab.setState({ [selfId]: counts })
    post()
  }
}

/** Returns the room for display. The settings of a run must not use it, because all tabs get them. */
export function useRoomWithDeviceCounts(): ShownRoom {
  const room = useLab((state) => state.room)
  const countsByTab = useCountsByTab()
  return useMemo(
    () => ({
      ...room,
      tabs: room.tabs.map((tab) => ({ ...tab, pictures: countsByTab[tab.id] ?? tab.pictures })),
    }),
    [room, countsByTab],
  )
}
