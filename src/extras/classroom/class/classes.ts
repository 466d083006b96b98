/*
 * Opens and joins school classes. A *class* is a room of tabs whose name is a short code, and whose
 * owner is the teacher's browser. It begins locked, so that only the teacher controls runs. The *home
 * room* is the default room of a browser's own tabs.
 */

import { create } from 'zustand'
import {
  browserStorage,
  isLockedByOtherTab,
  isOwnTabHost,
  type ShownRoom,
  tabStorage,
} from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import {
  enterLink,
  enterRoom,
  generateRoomCode,
  isUserDataScreen,
  LOCKED_CLASS_KEY,
  leaveStartPage,
  openView,
  showScreen,
  useLab,
} from '../../../app/api/lab.ts'
import type { ConfigIssue } from '../../../engine/index.ts'
import {
  isHomeRoom,
  isRoomCode,
  ownsClass,
  readRoomFromFragment,
  repairLink,
  reserveClass,
} from '../../../p2p/index.ts'
import { classTexts } from './texts.ts'

/** The storage key for the code of the class that this browser has opened last. */
const LAST_CLASS_KEY = 'tabswarm-last-class'

/** Opens a class in a new room, which belongs to this browser from the start. */
export function openClass(): void {
  const code = generateRoomCode('class')
  reserveClass(code, browserStorage)
  browserStorage.setItem(LAST_CLASS_KEY, code)
  setCodeHidden(false)
  enterRoom(code)
}

/** Returns the code of the class that this browser has opened last, unless it has handed it over. */
export function findOwnClass(): string | null {
  const code = browserStorage.getItem(LAST_CLASS_KEY) ?? ''
  return ownsClass(code, browserStorage) ? code : null
}

/**
 * Enters a class by its code or by a link, which may be part of a pasted message. An empty room is
 * refused, because its name has probably been mistyped, unless it is this browser's class.
 * @returns an error message; empty if the page is entering the room
 */
export async function joinClass(
  input: string,
  isRoomOccupied: LabActions['isRoomOccupied'],
): Promise<string> {
  const [linkText] = /https?:\/\/\S+/.exec(input) ?? []
  const link = linkText && URL.canParse(linkText) ? repairLink(new URL(linkText)) : null
  const problems: ConfigIssue[] = []
  const { room, secret } = readRoomFromFragment(
    new URLSearchParams(link ? link.hash.slice(1) : { room: normalizeCode(input) }),
    problems,
  )
  if (problems.length > 0 || (link && !/[#&](room|secret)=/.test(link.hash)))
    return classTexts.noCode
  // Whether a room is occupied can be checked only on this page's own server.
  const isSameServer = !link || link.origin === location.origin
  const isOwnClass = ownsClass(room, browserStorage)
  if (isSameServer && !isOwnClass && (await isRoomOccupied(room, secret)) === false)
    return classTexts.nobodyIn(room)
  if (link) enterLink(link)
  else enterRoom(room)
  return ''
}

/**
 * Corrects case, spaces, hyphens and a zero typed for an o, if that gives a room code. Otherwise
 * returns the input, as the name of a room.
 */
function normalizeCode(input: string): string {
  const code = input.toLowerCase().replace(/[\s-]/g, '').replaceAll('0', 'o')
  return isRoomCode(code, 'class') ? code : input.trim()
}

/**
 * Once the room is open, locks it again if this tab had locked it, and shows the class's waiting
 * room unless something else has begun.
 */
export function initializeClass({
  setLocked,
  rename,
}: Pick<LabActions, 'setLocked' | 'rename'>): void {
  const unsubscribe = useLab.subscribe(({ room }) => {
    if (room.phase !== 'open') return
    unsubscribe()
    const ownTab = room.tabs.find((tab) => tab.self)
    const isReopening =
      room.name === tabStorage.getItem(LOCKED_CLASS_KEY) && ownTab?.host && room.tabs.length === 1
    if (isReopening) setLocked(true)
    const { run, lesson, screen, draft } = useLab.getState()
    // `room.classes` are the image classes that are being taught, and `draft` is the settings in
    // the form.
    const hasBegun =
      run ||
      lesson ||
      isUserDataScreen(screen) ||
      room.lesson ||
      room.classes.length > 0 ||
      Object.keys(draft).length > 0
    if (!hasBegun && (isReopening || isTeacherIn(room) || isPupilIn(room) || isUnopenedClass(room)))
      showScreen('class')
  })
  useLab.subscribe(({ room, screen }, previous) => {
    const ownName = room.tabs.find((tab) => tab.self)?.name ?? ''
    const hasBecomeTeacher = isTeacherIn(room) && !isTeacherIn(previous.room)
    if (
      hasBecomeTeacher &&
      isRoomCode(room.name, 'class') &&
      DEFAULT_TAB_NAME_PATTERN.test(ownName)
    )
      rename(classTexts.teacherName)
    // Pupils leave the waiting room if the room is not locked: there is no teacher to wait for.
    if (
      screen === 'class' &&
      !room.locked &&
      room.tabs.length > 1 &&
      room !== previous.room &&
      !isOwnTabHost(room)
    )
      leaveStartPage()
  })
}

/**
 * Whether this tab is the teacher's. A room with a class code and pupils in it still counts as a
 * class after it has been unlocked.
 */
export const isTeacherIn = (room: ShownRoom): boolean =>
  isOwnTabHost(room) &&
  !isHomeRoom(room.name) &&
  (room.locked || (isRoomCode(room.name, 'class') && room.tabs.length > 1))

export const isPupilIn = (room: ShownRoom): boolean =>
  !isHomeRoom(room.name) && isLockedByOtherTab(room) && !isUnopenedClass(room)

/** Whether a link has led to the code of a class that nobody has opened. */
export const isUnopenedClass = (room: ShownRoom): boolean =>
  room.isUnopenedClass && room.tabs.length === 1

export const showClassView = (): void => openView('class')

const CODE_HIDDEN_KEY = 'tabswarm-code-hidden'

/** Whether the teacher has hidden the code. That lasts over a reload. */
export const useCodeHidden = create<boolean>()(() => tabStorage.getItem(CODE_HIDDEN_KEY) === 'true')

export function setCodeHidden(isHidden: boolean): void {
  tabStorage.setItem(CODE_HIDDEN_KEY, String(isHidden))
  useCodeHidden.setState(isHidden)
}

/** The name of a tab whose user has given it none. */
const DEFAULT_TAB_NAME_PATTERN = /^Tab \d+$/
