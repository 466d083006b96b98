import { create } from 'zustand'
import {
  isLockedByOtherTab,
  isOwnTabHost,
  type ShownRoom,
  tabStorage,
} from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import {
  CLASS_KEY,
  enterLink,
  enterRoom,
  generateRoomCode,
  hasOwnData,
  leaveStartPage,
  showScreen,
  useLab,
} from '../../../app/api/lab.ts'
import type { ConfigIssue } from '../../../engine/index.ts'
import { isHomeRoom, isRoomCode, readRoomFromFragment, repairLink } from '../../../p2p/index.ts'
import { classTexts } from './texts.ts'

/**
 * Opens a room of its own for a class. No forgotten tab can be the host there, and only this tab
 * can change anything.
 */
export function openClass(): void {
  const code = generateRoomCode('class')
  tabStorage.setItem(CLASS_KEY, code)
  hideCode(false)
  enterRoom(code)
}

/**
 * Enters a class by its code or by a link, also one within a message. A room that nobody is in has
 * probably been mistyped, and whoever entered it would wait there alone.
 * @returns what is wrong; empty if the page is on its way
 */
export async function joinClass(
  typed: string,
  isRoomOccupied: LabActions['isRoomOccupied'],
): Promise<string> {
  const [found] = /https?:\/\/\S+/.exec(typed) ?? []
  const link = found && URL.canParse(found) ? repairLink(new URL(found)) : null
  const problems: ConfigIssue[] = []
  const { room, secret } = readRoomFromFragment(
    new URLSearchParams(link ? link.hash.slice(1) : { room: codeIn(typed) }),
    problems,
  )
  if (problems.length > 0 || (link && !/[#&](room|secret)=/.test(link.hash)))
    return classTexts.noCode
  // Only its own server knows who is in a room.
  const isHere = !link || link.origin === location.origin
  if (isHere && (await isRoomOccupied(room, secret)) === false) return classTexts.nobodyIn(room)
  if (link) enterLink(link)
  else enterRoom(room)
  return ''
}

/** The code as it was made, or the name of a room as it was typed. */
function codeIn(typed: string): string {
  const code = typed.toLowerCase().replace(/[\s-]/g, '').replaceAll('0', 'o')
  return isRoomCode(code, 'class') || isRoomCode(code, 'home') ? code : typed.trim()
}

/** Takes control of the class that this tab has opened, as soon as it is there. */
export function keepClass({ setLocked, rename }: Pick<LabActions, 'setLocked' | 'rename'>): void {
  const stop = useLab.subscribe(({ room }) => {
    if (room.phase !== 'open') return
    stop()
    const self = room.tabs.find((tab) => tab.self)
    const opens =
      room.name === tabStorage.getItem(CLASS_KEY) && self?.host && room.tabs.length === 1
    if (opens) setLocked(true)
    if (opens && unnamed.test(self.name)) rename(classTexts.teacherName)
    const { run, lesson, screen, draft } = useLab.getState()
    const hasBegun =
      run ||
      lesson ||
      hasOwnData(screen) ||
      room.lesson ||
      room.classes.length > 0 ||
      Object.keys(draft).length > 0
    if (!hasBegun && (opens || leadsClass(room) || isPupilIn(room) || isNobodyThere(room)))
      showScreen('class')
  })
  useLab.subscribe(({ room, screen }, before) => {
    // Without a teacher in control, there is nobody to wait for.
    if (
      screen === 'class' &&
      !room.locked &&
      room.tabs.length > 1 &&
      room !== before.room &&
      !isOwnTabHost(room)
    )
      leaveStartPage()
  })
}

/** Whether this tab is the teacher's. A class stays one while it is unlocked. */
export const leadsClass = (room: ShownRoom): boolean =>
  isOwnTabHost(room) &&
  !isHomeRoom(room.name) &&
  (room.locked || (isRoomCode(room.name, 'class') && room.tabs.length > 1))

export const isPupilIn = (room: ShownRoom): boolean =>
  !isHomeRoom(room.name) && isLockedByOtherTab(room)

/** Whether a link has led to the code of a class that nobody has opened. */
export const isNobodyThere = ({ name, tabs, locked }: ShownRoom): boolean =>
  isRoomCode(name, 'class') &&
  tabs.length === 1 &&
  !locked &&
  name !== tabStorage.getItem(CLASS_KEY)

export const showClassView = (): void => useLab.setState({ screen: 'dashboard', view: 'class' })

const HIDDEN_KEY = 'tabswarm-code-hidden'

/** Whether the teacher has hidden the code. That lasts over a reload. */
export const useCodeHidden = create<boolean>()(() => tabStorage.getItem(HIDDEN_KEY) === 'true')

export function hideCode(isHidden: boolean): void {
  tabStorage.setItem(HIDDEN_KEY, String(isHidden))
  useCodeHidden.setState(isHidden)
}

/** The name of a tab whose user has given it none. */
const unnamed = /^Tab \d+$/
