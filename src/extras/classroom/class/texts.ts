/*
 * The texts for leading and joining a class, and for the view that shows all its tabs.
 */

import { capitalize, formatCount, isolateBidi } from '../../../app/api/base.ts'
import { getDataNouns } from '../../../engine/index.ts'

export const classTexts = {
  leadClass: 'Lead a class',
  teacher: 'I am the teacher',
  teacherHint:
    'Opens a room of its own with a short code. Only you can change anything there, unless you unlock it.',
  /** name of the teacher's tab, unless it has one */
  teacherName: 'Teacher',
  returnTo: (code: string) => `Back to class “${code}”`,
  codeField: 'Or join with a code',
  haveCode: 'I have a code',
  codeOrLink: 'Code or link',
  join: 'Join',
  stay: 'Stay in this empty room',
  howToJoin: (address: string) => `Scan this, or open ${address} and choose “I have a code”:`,
  larger: 'Larger',
  hideCode: 'Hide code',
  showCode: 'Show code',
  waitForTeacher: 'You are in. Your teacher will start.',
  pupilCount: (pupils: number) => {
    if (pupils === 0) return 'Nobody has come in yet'
    return pupils === 1 ? 'One pupil is here' : `${pupils} pupils are here`
  },
  teachPictures: 'Teach pictures',
  showLesson: 'Show a lesson',
  moreControls: 'More: ranks, latecomers, lock',
  lookAround: 'Look around meanwhile',
  nobodyIn: (room: string) => `Nobody is in “${room}”. Check the code.`,
  noCode:
    'This is not the code of a class. It has ten letters, such as “vulitokame”. The link of the class works, too.',
  unreachable:
    'In this browser, tabs cannot reach each other, so no class can meet here. Use another browser, or allow “WebRTC” in its settings.',
  askName: 'What is your name?',
  nameHint: 'Everybody in the class sees it.',
  invite: 'Join this class',
  code: 'Code',
  tabs: 'Tabs in this class',
  locked: (host: string) =>
    `The teacher is in control: only ${host}, the host, can start, pause and stop runs, assign ranks and remove tabs.`,
  open: (host: string) =>
    `${host} is the host. Only the host can lock the room, assign ranks and remove tabs. Anyone can start, pause and stop runs.`,
  teacherAway: 'The teacher is away. A run that is under way goes on.',
  host: 'You are the host. Start, Pause, Step and Stop apply to every tab.',
  hostLocked: 'You are the host, and the room is locked: only you can start, pause or stop runs.',
  notInRoom: 'This tab is not in a room, so there is no class to show.',
  simulating:
    'This tab is running its own simulated workers, so it does not show what the class is training.',
  youAre: (name: string, place: string) => `You are ${isolateBidi(name)}: ${place}.`,
  worker: (rank: number, workers: number) => `rank ${rank}, one of ${workers} workers`,
  onlyWorker: 'the only worker',
  youSitOut: 'you are sitting out and watching',
  youWatch: 'you are watching this run and will join the next one',
  youAreBusy: 'you are running your own simulated workers and are not taking part',
  youJoinSoon: 'you will join the others in a few seconds',
  yourShard: (classes: string, dataset: unknown) =>
    `Most of your ${getExampleNoun(dataset)} are ${classes}.`,
  yourAuthors: (authors: string) => `Most of your texts are by ${authors}.`,
  yourTexts: (passages: string) => `You learn from ${passages} of your own.`,
  overlaps: (dataset: unknown) =>
    `All ${getExampleNoun(dataset)} had already been handed out, so you share yours with others.`,
  latecomers: 'Latecomers can train',
  latecomersHint: 'Tabs that join during a run start training right away. Otherwise they watch.',
  nextRank: (rank: number) => `rank ${rank} in the next run`,
  nextOut: 'sits out the next run',
  out: 'out',
  linked: 'linked',
  linking: 'connecting…',
  stepOf: (currentStep: string, steps: number) => `${currentStep} of ${formatCount(steps)}`,
  accuracy: (accuracy: string) => `${accuracy} correct`,
  notEvaluated: 'not evaluated yet',
  loss: (name: string, first: string, last: string) => `Loss of ${name}: from ${first} to ${last}`,
  shard: (name: string, classes: string, dataset: unknown) =>
    `${capitalize(getExampleNoun(dataset))} of ${name}: ${classes}`,
  noDevice: 'device not known yet',
  manage: (name: string) => `Manage ${name}`,
  makeHost: 'Make host…',
  remove: 'Remove…',
  /** the dialogs that confirm these two actions */
  confirmations: {
    makeHost: {
      title: (name: string) => `Make ${name} host?`,
      text: 'That browser will then lock the room, assign ranks and remove tabs instead of yours. Only its user can make you host again. The current run continues.',
      yes: 'Make host',
      no: 'Stay host',
    },
    remove: {
      title: (name: string) => `Remove ${name}?`,
      text: 'That tab leaves the room, and the current run continues without it. Its user is told, and can come back as a new visitor.',
      yes: 'Remove',
      no: 'Keep',
    },
  },
  assign: 'Assign ranks',
  assignDone: 'Done',
  assignHelp:
    'The order of ranks, and therefore of shards, in the next run. Move a tab with its buttons, or focus them and use the arrow keys. A tab that sits out only watches.',
  orderOfArrival: 'In order of arrival',
  up: (name: string) => `Move ${name} up`,
  down: (name: string) => `Move ${name} down`,
  takesPart: 'trains',
  takesPartLabel: (name: string) => `${name} trains in the next run`,
  moved: (name: string, rank: number) => `${name} is rank ${rank} in the next run.`,
  movedOut: (name: string) => `${name} sits out the next run.`,
} as const

const getExampleNoun = (dataset: unknown) => getDataNouns(dataset).examplesForPupils
