/*
 * The texts about the swarm: the drawing of the workers and their links, the room's controls,
 * invitations and fault injection.
 */

import type { RefusedEvent } from '../../../engine/index.ts'
import { formatCount } from '../../base/format.ts'

export const swarmTexts = {
  rank: (rank: number) => `rank ${rank}`,
  watching: 'watching',
  busy: 'busy',
  title: 'Swarm',
  help: 'The workers, and who exchanges with whom. Each has some of its images, a bar for each class, and how well its model names the chosen class. That figure comes from few test images, so it jumps. A link’s width and label show the vectors that have crossed it in this run: each worker’s measured upload, divided among its receivers. Point at a link to see each direction. “Details” lists every tab with its speed and backend.',
  chosenClass: 'Class to follow',
  legend: (name: string) => `Bars are a worker’s classes, with “${name}” in red.`,
  /** explains the numbers that are drawn on the workers */
  figures: (name: string) => `Bold numbers are its accuracy on “${name}”, in percent.`,
  noFigures: (imageCount: number) =>
    `Its accuracy on that class is shown once ${imageCount} such images are tested.`,
  completeHint: 'This graph is complete, so one round of gossip reaches everybody.',
  topologyOf: (label: string, workers: number) =>
    `${label}, ${workers} ${workers === 1 ? 'worker' : 'workers'}`,
  /** the topology over which an all-reduce runs */
  averagedOver: {
    complete: 'average of all',
    star: 'average through the first worker',
    ring: 'average around a ring',
  } as Record<string, string>,
  noExchange: 'no communication',
  noExchangeHint: 'Each worker learns only from its own shard.',
  linkBytes: {
    busiest: (bytes: string) => `The widest link has carried ${bytes}.`,
    unknown: 'This run’s records do not tell the bytes of each link.',
  },
  changingHint: 'Each round uses only some of these links.',
  roundHint: (round: number) =>
    `Round ${formatCount(round)}. The faint links are used in other rounds.`,
  aloneSimulatedHint: 'There is only one worker. Choose more to give it neighbors.',
  aloneHint: 'There is only one worker. Open another tab to give it a neighbor.',
  nextRun: 'next run',
  cores: (count: number) => `${count} ${count === 1 ? 'CPU core' : 'CPU cores'}`,
  simulationNote: (cores: string | null) =>
    `All workers are simulated in this tab${cores ? `, on ${cores}` : ''}. Nothing leaves the tab; bytes are counted as if they were sent.`,
  /** how vectors go from tab to tab */
  transport: {
    direct: 'direct',
    areDirect: (sameBrowserCount: number, tabCount: number) =>
      sameBrowserCount === tabCount
        ? 'Direct links: vectors stay within this browser, which is faster than WebRTC.'
        : `Direct links to ${sameBrowserCount} of ${tabCount} tabs. The others are in another browser and use WebRTC.`,
    couldBeDirect: (sameBrowserCount: number, tabCount: number, ms: string) =>
      `${sameBrowserCount === tabCount ? 'These tabs are in one browser' : `${sameBrowserCount} of ${tabCount} tabs are in this browser`}. Direct links would save most of the ${ms} ms that each step spends waiting for messages.`,
  },
  links: {
    title: 'Bytes between this tab and the others',
    caption: 'In total since they connected. Control: membership, metrics and evaluations.',
    columns: ['payload', 'framing', 'control'],
    to: (name: string) => `to ${name}`,
    from: (name: string) => `from ${name}`,
  },
  waits: (share: number) => `waits ${Math.round(100 * share)} %`,
  howFast: 'How fast?',
  selfTestPassed: 'self-test passed',
  selfTest: (gradientError: number) =>
    `Self-test passed: the GPU’s gradient differs from the CPU’s by at most ${gradientError.toExponential(0)}`,
  gpu: {
    why: 'Why not on the GPU?',
    open: 'Open',
    serveHttps: 'To serve the lab over https, start it with',
    meanwhile: 'Until then, this tab trains on the CPU.',
  },
  room: {
    lock: 'Lock room',
    unlock: 'Unlock room',
    lockHint: 'Locked: only the host can control runs',
    onlyHostLocks: 'Only the host can lock the room',
    rename: 'Name of this tab',
    leave: 'Leave room',
  },
  add: {
    title: 'Add a worker',
    invite: 'Invite others',
    tab: 'Another tab',
    window: 'Small window',
    windowHint: 'Small window: a worker that stays in sight. Some computers slow hidden tabs down',
    windowCovered:
      'This window will cover the small one at your next click, and browsers treat a covered window as a hidden tab. Make this window narrower, so that a part of each small one stays in sight.',
    device: 'Phone or laptop',
    onlyHere: (host: string) =>
      `${host} only works on this computer. Phones and other computers cannot reach it.`,
    startLan: 'To let other devices in, stop the lab (Ctrl-C) and start it with',
    code: (url: string) => `QR code of ${url}`,
    copy: 'Copy link',
    copied: 'Link copied',
    ownCertificate: (host: string) =>
      `For devices on the same network. If a browser warns about the certificate, choose Advanced and continue to ${host}. On an iPhone or iPad, type http:// instead of https://.`,
    plainHttp:
      'For devices on the same network. This address uses plain http, so they train without WebGPU.',
    anyone: 'Anyone with this link can join the room.',
    through: (host: string) =>
      `Tabs find each other through ${host === '0.peerjs.com' ? `the public PeerJS server, ${host}, which others run` : `the PeerServer at ${host}`}; after that, models go directly from tab to tab.`,
  },
  faults: {
    title: 'Inject faults into this tab',
    help: 'See how the swarm copes with a slow or badly connected worker. Runs take longer, but the results stay the same.',
    slow: 'Each gradient takes',
    slowBy: (ms: number) => {
      if (ms === 0) return 'no extra time'
      return ms < 1_000 ? `${ms} ms longer` : `${ms / 1_000} s longer`
    },
    loss: 'Messages it sends',
    lossRate: (rate: number) =>
      rate === 0 ? 'all arrive' : `${100 * rate} % get lost, and are sent again`,
    on: 'Faults are injected into this tab.',
  },
  attacks: 'attacks',
  attacksHint: 'This worker is Byzantine: the run’s settings make it attack.',
  refused: {
    reasons: {
      'not-finite': 'numbers that are not finite',
      'too-large': 'numbers far too large',
    } satisfies Record<RefusedEvent['reason'], string>,
    status: (reason: string) => `sends ${reason}: left out`,
    log: (subject: string, sender: string, reason: string) =>
      `${subject} left out what ${sender} sent: ${reason}.`,
  },
  details: 'Details',
} as const
