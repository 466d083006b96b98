/*
 * Lets the tabs of this browser compile for a run while the user still looks at the start page, so
 * that the run begins sooner. Hidden tabs may never have rendered that page, so the visible one
 * tells them which run it offers.
 */

import { useEffect } from 'react'
import type { LocalWorkers, WorkerCommand } from '../../../cluster/index.ts'
import { getSpeedKey, type RunConfig, usesBackbone } from '../../../engine/index.ts'
import { isPhone } from '../../base/phone.ts'
import { useLab } from '../store.ts'
import type { PageWorker } from '../threads/page-worker.ts'
import { listAvailableTabs } from './sibling-tabs.ts'

/** A BroadcastChannel reaches only tabs of the same browser, so no stranger can make a tab work. */
const CHANNEL_NAME = 'tabswarm-warm-up'

interface WarmUpRequest {
  tabIds: string[]
  command: Extract<WorkerCommand, { type: 'warmUp' }>
}

/**
 * Asks for a warm-up whenever the offered run or its tabs change. A phone's battery is spared, and
 * so is the memory that the pretrained backbone would take in every tab.
 * @param isDeviceIdle false while the device is being timed, which a warm-up would disturb
 */
export function useWarmUp(config: RunConfig, isSimulated: boolean, isDeviceIdle: boolean): void {
  const room = useLab((state) => state.room)
  const tabIds = listAvailableTabs(room)
    .filter(({ self, browser }) => self || browser === 'this')
    .map(({ id }) => id)
  const isWanted = isDeviceIdle && !isPhone() && !usesBackbone(config)
  const requestKey = JSON.stringify([getSpeedKey(config), isSimulated, tabIds])
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key has all of the request that matters
  useEffect(() => {
    if (!isWanted) return
    const workers: LocalWorkers = isSimulated
      ? { kind: 'simulated' }
      : { kind: 'tabs', count: tabIds.length }
    const request: WarmUpRequest = { tabIds, command: { type: 'warmUp', config, workers } }
    // This page receives the message too, because its listener uses a separate channel object.
    const channel = new BroadcastChannel(CHANNEL_NAME)
    channel.postMessage(request)
    channel.close()
  }, [isWanted, requestKey])
}

/** Passes the requests that name this tab to its training thread. */
export function warmUpOnRequest(trainingThread: Pick<PageWorker, 'post'>): void {
  new BroadcastChannel(CHANNEL_NAME).onmessage = ({ data }: MessageEvent<WarmUpRequest>) => {
    const ownTab = useLab.getState().room.tabs.find((tab) => tab.self)
    if (ownTab && data.tabIds.includes(ownTab.id)) trainingThread.post(data.command)
  }
}
