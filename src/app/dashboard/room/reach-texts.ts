/*
 * The texts of the dialog “Why can’t we connect?”, which diagnoses WebRTC connections. They are
 * written for users who know nothing of WebRTC.
 */

import type { ConnectionDiagnosis } from '../../base/reach.ts'

/** The text of one finding: what is the case, what to do about it, and a command that does it. */
export interface FindingText {
  diagnosis: string
  remedy?: string
  command?: string
}

// The command is not `npm start`, because PowerShell would not pass the flag on to it.
const START_RELAY_COMMAND = 'node scripts/start.mjs --relay'

export const reachTexts = {
  title: 'Why can’t we connect?',
  self: 'This device',
  others: 'The others',
  nobody: 'Nobody else is here yet.',
  newcomer: 'Somebody who wants to join',
  room: (name: string) =>
    `You are in the room “${name}”. Only tabs that were opened with the same link are in it.`,
  addresses: {
    hasLocal: 'can be found in its own network',
    hasPublic: 'can be found from outside',
    hasRelayed: 'can use a relay, which forwards data if there is no direct way',
  },
  found: 'yes',
  missing: 'no',
  unknown: '…',
  roundTrip: (ms: string) => `${ms} ms round trip`,
  idle: 'idle now',
  rate: (amount: string) => `${amount}/s now`,
  tag: { relayed: 'via relay', unreached: 'out of reach' },
  details: {
    title: 'Technical details',
    server: (state: string) => `Signaling server: ${state}`,
    addresses: (kinds: string) => `ICE candidates of this device: ${kinds}`,
    route: (name: string, local: string, remote: string, protocol: string) =>
      `${name}: ${local} to ${remote}, ${protocol.toUpperCase()}`,
    failed: (name: string, reason: string) => `${name}: ${reason}`,
  },
  findings: {
    checking: { diagnosis: 'Checking how others can reach this device.' },
    trying: { diagnosis: 'Trying to connect.' },
    'keeps-apart': {
      diagnosis: 'This browser keeps its tabs apart, so this one trains alone.',
      remedy:
        'You can simulate others here. To meet them, use another browser, or allow “WebRTC” in the settings of this one.',
    },
    offline: {
      diagnosis: 'This device is in no network.',
      remedy:
        'Without one, some browsers do not even connect their own tabs. Join any Wi-Fi or plug in a cable; it needs no internet. Until then, you can simulate workers in one tab.',
    },
    'no-server': {
      diagnosis: 'This tab cannot reach the computer that runs the lab.',
      remedy:
        'Check that the lab is still running there, and that this device is still in the network. The tab keeps trying.',
    },
    'local-network-denied': {
      diagnosis:
        'This page may not use the local network, so it cannot reach a lab that runs there.',
      remedy:
        'Click the icon to the left of the address and allow “Local network” and “Apps on device”. Older browsers call both “Local network access”. The page must have come by https.',
    },
    'older-here': {
      diagnosis: 'This page has an older version of the lab than the others.',
      remedy: 'Reload it.',
    },
    'older-there': {
      diagnosis: 'The page on the other device has an older version of the lab.',
      remedy: 'Reload it there. This one can stay as it is.',
    },
    'other-secret': {
      diagnosis: 'The tabs were opened with different links.',
      remedy: 'Press “Copy link” on one device, and open that link on all others.',
    },
    'hides-addresses': {
      diagnosis: 'This browser hides the addresses at which other tabs could find it.',
      remedy: `Its privacy extension or VPN has a setting for that: allow local addresses there. On a managed computer, ask whoever manages it. Or let the lab pass the data on: stop it (Ctrl-C) on the computer that runs it, and start it with`,
      command: START_RELAY_COMMAND,
    },
    'relay-refused': {
      diagnosis: 'The relay does not accept this tab’s password.',
      remedy:
        'Reload this page: it then gets a new one. If that does not help, the password in the lab’s settings is wrong.',
    },
    'relay-out-of-reach': {
      diagnosis: 'This device cannot reach the relay.',
      remedy: 'Its network probably blocks it. Try another network, such as a phone’s hotspot.',
    },
    'needs-relay': {
      diagnosis: 'The networks keep these devices apart.',
      remedy:
        'On a Mac, allow the browser under System Settings, Privacy & Security, Local Network. Otherwise the lab can pass the data on. On the computer that runs it, stop it (Ctrl-C) and start it with',
      command: START_RELAY_COMMAND,
    },
    blocked: {
      diagnosis: 'These devices cannot reach each other, not even through the relay.',
      remedy:
        'Look at this panel on the other device, too: it may say what is wrong there. Then reload both pages.',
    },
    'no-answer': {
      diagnosis: 'No answer.',
      remedy: 'The device may be asleep, or its tab closed. Wake it up and reload the page there.',
    },
    'only-here': {
      diagnosis: 'Only tabs on this computer can join: the lab was started for it alone.',
      remedy: 'To let phones and other computers in, stop it (Ctrl-C) and start it with',
      command: 'node scripts/start.mjs --lan',
    },
    alone: {
      diagnosis: 'This device is ready, but nobody else is in this room.',
      remedy: 'Press “Copy link”, and open that link on the other devices.',
    },
    'own-network-only': {
      diagnosis: 'Devices in the same network can reach this one. Others cannot.',
      remedy:
        'If some are in another network, such as a guest Wi-Fi or at home, stop the lab (Ctrl-C) and start it with',
      command: START_RELAY_COMMAND,
    },
    reachable: { diagnosis: 'Others can reach this device.' },
    direct: { diagnosis: 'Connected directly.' },
    relayed: {
      diagnosis: 'Connected through a relay.',
      remedy:
        'The two devices cannot reach each other directly. This works, but can be slower. There is nothing to do.',
    },
  } satisfies Record<ConnectionDiagnosis, FindingText> as Record<ConnectionDiagnosis, FindingText>,
} as const
