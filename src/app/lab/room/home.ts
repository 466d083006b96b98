/*
 * Chooses the *room* of this tab, which is the group of tabs that can train together. Also tells
 * the room what the tab's user is doing.
 * A browser's *home* is the room that it joins if the URL names none. Each browser has its own
 * home, so its tabs find each other. The home has a secret, so others enter only with an
 * invitation, which is a link with that secret. *Extras* are optional features of the page.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import type { About, Tab } from '../../../cluster/index.ts'
import { secretStream } from '../../../engine/index.ts'
import { DEFAULT_ROOM, isHomeRoom, roomCodeLetters, roomCodeSyllables } from '../../../p2p/index.ts'
import type { ShownRoom } from '../../base/state.ts'
import { browserStorage, type SmallStorage } from '../../base/storage.ts'
import { isShownToRoom } from '../lessons/position.ts'
import { type LabState, listExtraScreens, useLab } from '../store.ts'
import { type UrlState, writeUrl } from '../url-state.ts'

const storageKeys = {
  home: 'tabswarm-home',
  secret: 'tabswarm-room-secret',
  browser: 'tabswarm-browser',
}

export type RoomAddress = Pick<UrlState, 'room' | 'secret'>

/** Returns a random room name that is easy to say, hear and type, such as “vulitoka”. */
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
 * Returns this browser's home.
 * @param isOwnServer whether the signaling server is the one that serves these pages
 * @param lobbySecret is told by the server only to pages on its own computer
 */
export function findHomeRoom(
  isOwnServer: boolean,
  lobbySecret: string | undefined,
  storage: KeyValueStorage = browserStorage,
): RoomAddress {
  // On the server's own computer, all browsers share the lobby, so that scripts with several
  // browsers form one cluster.
  if (isOwnServer && lobbySecret) return { room: DEFAULT_ROOM, secret: lobbySecret }
  const room = isOwnServer
    ? getOrCreate(storage, storageKeys.home, () => generateRoomCode('home'))
    : DEFAULT_ROOM
  return { room, secret: getOrCreate(storage, storageKeys.secret) }
}

/**
 * Returns the room that a URL leads to. Without a secret, the lobby's name and the home's both
 * stand for this browser's home.
 */
export function resolveRoom(
  requestedRoom: RoomAddress,
  home: RoomAddress,
): RoomAddress & { isHome: boolean } {
  const meansHome =
    requestedRoom.secret === '' && [DEFAULT_ROOM, home.room].includes(requestedRoom.room)
  const { room, secret } = meansHome ? home : requestedRoom
  return { room, secret, isHome: room === home.room && secret === home.secret }
}

/**
 * Returns the room for a link that is not an invitation. A home room (a browser's default room) is
 * left out: its name and secret are empty.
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
