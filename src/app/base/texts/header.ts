/*
 * The texts of the page's header: the room, the run controls and the status of the run.
 */

import { isolateBidi } from '../format.ts'
import type { RoomPhase, ShownPhase } from '../state.ts'

export const headerTexts = {
  teacherInControl: 'the teacher is in control',
  toDashboard: 'Dashboard',
  papers: 'Papers',
  brand: 'Tabswarm',
  home: 'First screen',
  tabCount: (count: number) => `${count} ${count === 1 ? 'tab' : 'tabs'}`,
  inRoom: (name: string) => `room ${name}`,
  /** in a browser that cannot connect tabs */
  alone: 'this tab alone ·',
  youAre: (name: string) => `you are ${isolateBidi(name)}`,
  roomPhase: {
    connecting: 'connecting',
    open: 'open',
    offline: 'signaling lost',
    failed: 'not connected',
    removed: 'removed by the host',
  } satisfies Record<RoomPhase, string>,
  controls: {
    start: 'Start',
    pause: 'Pause',
    pausing: 'Pausing…',
    pausingHint: 'Every worker finishes its round first',
    resume: 'Resume',
    step: 'Step',
    stepHint: 'Train one communication round, then pause',
    stop: 'Stop',
    reset: 'Reset',
    resetHint: 'Clear the charts and restore the default settings',
    wasReset: 'The charts are empty, and the settings are back to their defaults.',
    lockedHint: 'The host has locked this room: only the host can control runs',
    invalidHint: 'Some settings are not valid yet',
    closedHint: 'This tab is not in a room yet',
  },
  /**
   * the progress of the current round; in a room, it counts only the clients that this tab
   * simulates
   */
  clients: (trainedCount: string, totalCount: string, isInRoom: boolean) =>
    `${trainedCount} of ${totalCount} clients${isInRoom ? ' here' : ''}`,
  idle: 'Ready',
  runPhase: {
    preparing: 'Preparing',
    running: 'Running',
    paused: 'Paused',
    finished: 'Finished',
    stopped: 'Stopped',
    failed: 'Failed',
    replay: 'Recording',
  } satisfies Record<ShownPhase, string>,
  evaluating: 'Testing',
  finalAccuracy: (accuracy: string) => `averaged model ${accuracy}`,
  /** what a tab does before training, by the stage it reports */
  stages: {
    checkpoint: 'receiving the checkpoint',
    weights: 'receiving the weights',
    data: 'loading data',
    /** embedding the images with the pretrained backbone */
    photos: 'looking at the images',
    model: 'building the model',
    'self-test': 'testing the GPU',
    autotuning: 'tuning for this GPU',
  } as Record<string, string>,
} as const

export const getStageLabel = (stage: string): string => headerTexts.stages[stage] ?? stage
