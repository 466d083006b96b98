/*
 * Puts into the page's store what the room, the server and the training thread report. What the
 * user does is in page-actions.ts.
 */

import type { PageState } from './page-state.ts'
import { reuseIfEqual } from './room/room-view.ts'
import { useLab } from './store.ts'

// These three keep the previous value if it is equal, so that nothing is rendered again.
export const setRoom = (room: PageState['room']): void =>
  useLab.setState((state) => ({ room: reuseIfEqual(state.room, room) }))
export const setLinks = (links: PageState['links']): void =>
  useLab.setState((state) => ({ links: reuseIfEqual(state.links, links) }))
export const setConnectivity = (connectivity: PageState['connectivity']): void =>
  useLab.setState((state) => ({ connectivity: reuseIfEqual(state.connectivity, connectivity) }))

export const reportMissingWebRtc = (): void =>
  useLab.setState(({ connectivity }) => ({
    connectivity: { ...connectivity, device: { ...connectivity.device, server: 'no WebRTC' } },
  }))
export const setSignaling = (signaling: PageState['signaling']): void =>
  useLab.setState({ signaling })
export const setDatasets = (datasets: PageState['datasets']): void => useLab.setState({ datasets })

export const setLaunching = (isLaunching: boolean): void => useLab.setState({ isLaunching })
export const setQueueRunning = (isQueueRunning: boolean): void =>
  useLab.setState({ isQueueRunning })
export const setBackgroundRun = (hasBackgroundRun: boolean): void =>
  useLab.setState({ hasBackgroundRun })
export const setFaults = (faults: PageState['faults']): void => useLab.setState({ faults })
export const setCoresInUse = (coresInUse: number): void => useLab.setState({ coresInUse })

/** Notes that the run has made progress, so that it is not shown as stalled. */
export const reportActivity = (): void => useLab.setState({ lastActivityAtMs: Date.now() })
export const advanceClock = (): void => useLab.setState({ nowMs: Date.now() })
