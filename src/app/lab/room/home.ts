/*
 * The room that the plain address leads to. Each browser has its own, so that its tabs meet by
 * themselves and nobody's page changes when somebody else opens the address. Others come in with a
 * link or a code, or with a click when the server tells them who is there.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import type { About, Tab } from '../../../cluster/index.ts'
import { secretStream } from '../../../engine/index.ts'
import {
  ANNOUNCE_EVERY_MS,
  DEFAULT_ROOM,
  isHomeRoom,
  LOOPBACK_HOST_PATTERN,
  type Presence,
  postPresence,
  roomCodeLetters,
  roomCodeSyllables,
} from '../../../p2p/index.ts'
import { isActive, type ShownRoom } from '../../base/state.ts'
import { browserStorage, type SmallStorage } from '../../base/storage.ts'
import { isShownToRoom } from '../lessons/position.ts'
import { addToLog, hasExtraBegun, type LabState, listExtraScreens, useLab } from '../store.ts'
import { type UrlState, writeUrl } from '../url-state.ts'
import { reuseIfEqual } from './room-view.ts'
import { swarmTexts } from './texts.ts'

const keys = { home: 'tabswarm-home', secret: 'tabswarm-room-secret', browser: 'tabswarm-browser' }

type RoomAddress = Pick<UrlState, 'room' | 'secret'>

/** A name for a room that is easy to say, hear and type, such as “vulito”. */
export function generateRoomCode(
  of: keyof typeof roomCodeSyllables,
  { uniform } = secretStream(),
): string {
  const pickLetter = (letters: string) => letters[Math.floor(uniform() * letters.length)]
  return Array.from(
    { length: roomCodeSyllables[of] },
    () => pickLetter(roomCodeLetters.consonants) + pickLetter(roomCodeLetters.vowels),
  ).join('')
}

type KeyValueStorage = Omit<SmallStorage, 'removeItem'>

function getOrCreate(
  storage: KeyValueStorage,
  key: string,
  make = () => bytesToHex(randomBytes(8)),
): string {
  if (!storage.getItem(key)) storage.setItem(key, make())
  return storage.getItem(key) ?? ''
}

/**
 * The room that an address leads to. Everything on the server's own computer shares the lobby, so
 * that scripts with several browsers form a cluster. On a PeerServer that other sites use too, a
 * code could be guessed, so there a home is the lobby with a secret.
 * @param isOwnServer whether the PeerServer is that of these pages
 */
export function resolveRoom(
  address: URL,
  asked: RoomAddress,
  isOwnServer: boolean,
  storage: KeyValueStorage = browserStorage,
): RoomAddress & { isHome: boolean } {
  const home = isOwnServer
    ? {
        room: LOOPBACK_HOST_PATTERN.test(address.hostname)
          ? DEFAULT_ROOM
          : getOrCreate(storage, keys.home, () => generateRoomCode('home')),
        secret: '',
      }
    : { room: DEFAULT_ROOM, secret: getOrCreate(storage, keys.secret) }
  const namesLobby = isOwnServer && /[?#&]room=lobby(&|#|$)/.test(address.href)
  const { room, secret } =
    asked.room === DEFAULT_ROOM && asked.secret === '' && !namesLobby ? home : asked
  return { room, secret, isHome: room === home.room && secret === home.secret }
}

/**
 * What a link says about the room if it invites nobody, as one to a lesson or to simulated workers
 * does: nothing about a home.
 */
export const omitHomeRoom = ({ name, secret, isHome }: ShownRoom): RoomAddress =>
  isHome ? { room: '', secret: '' } : { room: name, secret }

/** Loads the page anew, in the room with this name, or at home if it is empty. */
export function enterRoom(room: string): void {
  enterLink(
    writeUrl(new URL(location.href), {
      draft: {},
      simulated: false,
      lesson: null,
      room,
      secret: '',
    }),
  )
}

export function enterLink(link: URL): void {
  if (link.origin !== location.origin) return location.assign(link)
  history.replaceState(null, '', link)
  location.reload()
}

/** What a person is doing that a stranger must not interrupt. */
function findActivity(state: LabState): About['keepsTo'] {
  const { screen, lesson, room, replay, extras } = state
  const isInLesson = lesson?.lesson.simulated && !isShownToRoom(lesson, room)
  const isOccupied =
    isInLesson ||
    (replay && !replay.isAutoOpened) ||
    extras.some((extra) => extra.isOccupied?.(state))
  return (
    listExtraScreens(state).find(({ name }) => name === screen)?.keepsTo ??
    (isOccupied ? 'itself' : null)
  )
}

/**
 * What this tab keeps to while strangers are in its room. Whoever has entered a class, or a room
 * with a name, has chosen to be taken along.
 */
export const findProtectedActivity = (state: LabState): ReturnType<typeof findActivity> =>
  isHomeRoom(state.room.name) && state.room.tabs.some(({ browser }) => browser === 'other')
    ? findActivity(state)
    : null

/** Tells the room which browser this tab is in, and when it keeps out of what others start. */
export function publishActivity({ coordinator }: Tab): void {
  coordinator.updateAbout({ browser: getOrCreate(browserStorage, keys.browser) })
  let published: ReturnType<typeof findProtectedActivity> = null
  useLab.subscribe(() => {
    const now = findProtectedActivity(useLab.getState())
    if (now === published) return
    published = now
    coordinator.updateAbout({ keepsTo: now })
  })
}

function describePresence(state: LabState): Presence['doing'] {
  const { screen, room, run, lesson } = state
  if (screen === 'front' || room.locked || lesson || hasExtraBegun(state) || findActivity(state))
    return 'wants no company'
  return isActive(run) ? 'training' : 'waiting'
}

/**
 * Tells the server what this tab is doing. A newcomer is told once who else is there; later the
 * page does not change by itself.
 */
export function announcePresence(address: URL, { room }: Tab): void {
  const browser = getOrCreate(browserStorage, keys.browser)
  const sendPresence = (doing: Presence['doing']) =>
    postPresence(address, { tab: room.selfId, browser, room: useLab.getState().room.name, doing })
  const refresh = async () => {
    const company = await sendPresence(describePresence(useLab.getState()))
    useLab.setState((state) => ({ company: reuseIfEqual(state.company, company) }))
    return company
  }
  const join = async () => {
    const company = await refresh()
    if (company) enterRoom(company.room)
    else addToLog('warning', swarmTexts.company.gone)
  }
  void refresh().then((company) => {
    const state = useLab.getState()
    if (!company || !state.room.isHome || state.lesson || state.room.tabs.length > 1) return
    addToLog('info', swarmTexts.company.offer(company), {
      label: swarmTexts.company.join,
      onClick: () => void join(),
    })
  })
  setInterval(refresh, ANNOUNCE_EVERY_MS)
  useLab.subscribe(
    (state, before) => describePresence(state) !== describePresence(before) && void refresh(),
  )
  window.addEventListener('pagehide', () => void sendPresence('leaving'))
}
