/*
 * Chooses the *room* of this tab, which is the group of tabs that can train together. Also tells
 * the room and the server what the tab's user is doing.
 * A browser's *home* is the room that it joins if the URL names none. Each browser has its own
 * home, so its tabs find each other, and other visitors of the site do not disturb them. Others
 * join with a link or a code, or with a click when the server suggests the room. *Extras* are
 * optional features of the page.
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

const storageKeys = {
  home: 'tabswarm-home',
  secret: 'tabswarm-room-secret',
  browser: 'tabswarm-browser',
}

type RoomAddress = Pick<UrlState, 'room' | 'secret'>

/** Returns a random room name that is easy to say, hear and type, such as “vulito”. */
export function generateRoomCode(
  kind: keyof typeof roomCodeSyllables,
  { uniform } = secretStream(),
): string {
  const pickLetter = (letters: string) => letters[Math.floor(uniform() * letters.length)]
  return Array.from(
    { length: roomCodeSyllables[kind] },
    () => pickLetter(roomCodeLetters.consonants) + pickLetter(roomCodeLetters.vowels),
  ).join('')
}

type KeyValueStorage = Omit<SmallStorage, 'removeItem'>

function getOrCreate(
  storage: KeyValueStorage,
  key: string,
  createValue = () => bytesToHex(randomBytes(8)),
): string {
  if (!storage.getItem(key)) storage.setItem(key, createValue())
  return storage.getItem(key) ?? ''
}

/**
 * Returns the room that a URL leads to: the one that it names, or else this browser's home.
 * @param isOwnServer whether the signaling server is the one that serves these pages
 */
export function resolveRoom(
  pageUrl: URL,
  requestedRoom: RoomAddress,
  isOwnServer: boolean,
  storage: KeyValueStorage = browserStorage,
): RoomAddress & { isHome: boolean } {
  const home = findHomeRoom(pageUrl, isOwnServer, storage)
  const isLobbyExplicit = isOwnServer && /[?#&]room=lobby(&|#|$)/.test(pageUrl.href)
  const namesNoRoom =
    requestedRoom.room === DEFAULT_ROOM && requestedRoom.secret === '' && !isLobbyExplicit
  const { room, secret } = namesNoRoom ? home : requestedRoom
  return { room, secret, isHome: room === home.room && secret === home.secret }
}

function findHomeRoom(pageUrl: URL, isOwnServer: boolean, storage: KeyValueStorage): RoomAddress {
  // On a signaling server that other sites use too, a room code could be guessed. The home is then
  // the default room (the lobby) with a random secret.
  if (!isOwnServer) return { room: DEFAULT_ROOM, secret: getOrCreate(storage, storageKeys.secret) }
  // On the server's own computer, all browsers share the lobby, so that scripts with several
  // browsers form one cluster.
  if (LOOPBACK_HOST_PATTERN.test(pageUrl.hostname)) return { room: DEFAULT_ROOM, secret: '' }
  const roomCode = getOrCreate(storage, storageKeys.home, () => generateRoomCode('home'))
  return { room: roomCode, secret: '' }
}

/**
 * Returns the room for a link that is not an invitation, such as a link to a lesson. A home room (a
 * browser's default room) is left out: its name and secret are empty.
 */
export const toRoomAddressUnlessHome = ({ name, secret, isHome }: ShownRoom): RoomAddress =>
  isHome ? { room: '', secret: '' } : { room: name, secret }

/** Reloads the page in the room with this name, or in the home room if the name is empty. */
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

/**
 * Returns the name of the user's activity that other people's runs must not interrupt, or null if
 * there is none. An extra's screen names its own activity. Lessons, replays and anything else that
 * occupies the user are all called 'itself'.
 */
function findActivity(state: LabState): About['keepsTo'] {
  const { screen, lesson, room, replay, extras } = state
  const isInLesson = lesson?.lesson.simulated && !isShownToRoom(lesson, room)
  const isOccupied =
    isInLesson ||
    (replay && !replay.isAutoOpened) ||
    extras.some((extra) => extra.isOccupied?.(state))
  return (
    listExtraScreens(state).find(({ name }) => name === screen)?.protectedActivity ??
    (isOccupied ? 'itself' : null)
  )
}

/**
 * Returns the activity that this tab protects while other browsers are in its home room. In any
 * other room, the user has chosen to take part, so nothing is protected.
 */
export const findProtectedActivity = (state: LabState): ReturnType<typeof findActivity> =>
  isHomeRoom(state.room.name) && state.room.tabs.some(({ browser }) => browser === 'other')
    ? findActivity(state)
    : null

/**
 * Tells the room which browser this tab is in, and keeps it informed of this tab's protected
 * activity.
 */
export function publishActivity({ coordinator }: Tab): void {
  coordinator.updateAbout({ browser: getOrCreate(browserStorage, storageKeys.browser) })
  let publishedActivity: ReturnType<typeof findProtectedActivity> = null
  useLab.subscribe(() => {
    const activity = findProtectedActivity(useLab.getState())
    if (activity === publishedActivity) return
    publishedActivity = activity
    coordinator.updateAbout({ keepsTo: activity })
  })
}

/** Returns what to tell the server, which uses it to suggest rooms. `front` is the start page. */
function describePresence(state: LabState): Presence['doing'] {
  const { screen, room, run, lesson } = state
  if (screen === 'front' || room.locked || lesson || hasExtraBegun(state) || findActivity(state))
    return 'wants no company'
  return isActive(run) ? 'training' : 'waiting'
}

/**
 * Keeps the server informed of what this tab is doing. The server may answer with a room of other
 * people. The user is invited to join that room only once, when the page opens.
 */
export function announcePresence(pageUrl: URL, { room }: Tab): void {
  const browser = getOrCreate(browserStorage, storageKeys.browser)
  const sendPresence = (presence: Presence['doing']) =>
    postPresence(pageUrl, {
      tab: room.selfId,
      browser,
      room: useLab.getState().room.name,
      doing: presence,
    })
  const refreshPresence = async () => {
    const suggestedRoom = await sendPresence(describePresence(useLab.getState()))
    useLab.setState((state) => ({
      suggestedRoom: reuseIfEqual(state.suggestedRoom, suggestedRoom),
    }))
    return suggestedRoom
  }
  const joinSuggestedRoom = async () => {
    const suggestedRoom = await refreshPresence()
    if (suggestedRoom) enterRoom(suggestedRoom.room)
    else addToLog('warning', swarmTexts.suggestedRoom.gone)
  }
  void refreshPresence().then((suggestedRoom) => {
    const state = useLab.getState()
    if (!suggestedRoom || !state.room.isHome || state.lesson || state.room.tabs.length > 1) return
    addToLog('info', swarmTexts.suggestedRoom.offer(suggestedRoom), {
      label: swarmTexts.suggestedRoom.join,
      onClick: () => void joinSuggestedRoom(),
    })
  })
  setInterval(refreshPresence, ANNOUNCE_EVERY_MS)
  useLab.subscribe(
    (state, previousState) =>
      describePresence(state) !== describePresence(previousState) && void refreshPresence(),
  )
  window.addEventListener('pagehide', () => void sendPresence('leaving'))
}
