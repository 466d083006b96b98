/*
 * The texts of the lesson menu and the lesson panel.
 */

import { formatCount } from '../../base/format.ts'

export const lessonTexts = {
  notOpened: (file: string, reason: string) => `${file}: ${reason}`,
  notJson:
    'expected a lesson that was saved with “Save as file”, or the config.json or summary.json of a run',
  lessons: {
    menu: 'Lessons',
    lesson: 'Lesson',
    about: (audience: string | undefined, minutes: number) =>
      `${audience ? `For ${audience}, about` : 'About'} ${minutes} minutes`,
    leave: 'Leave lesson',
    step: (step: number, count: number) => `Step ${step} of ${count}`,
    trials: 'Set the lab to',
    tried: 'tried',
    watch: 'Watch',
    tabs: 'Tabs',
    start: 'Start this run',
    running: 'Running…',
    otherSettings: 'The form no longer matches any of these buttons. Start uses the form.',
    seen: 'What we saw',
    dataSize: (dataset: string, trainImages: number, testImages: number) =>
      `From ${dataset}: ${formatCount(trainImages)} training and ${formatCount(testImages)} test images.`,
    nextRun: (label: string) => `Then: ${label}`,
    missing: (label: string) => `Run “${label}” first: it is what this lesson compares.`,
    goToMissingRun: (step: number) => `Go to step ${step}`,
    conclusion: 'What this lesson has shown',
    conclusionWithWorkers: (workers: number) => `What this lesson shows with ${workers} workers`,
    conclusionWaits: (label: string) =>
      `The conclusion appears when “${label}” has run to its end.`,
    conclusionAnyway: 'Read what its author expects',
    resultColumns: ['Your runs', 'Averaged model', 'Local models', 'Upload'],
    diverged: 'diverged',
    beginAfresh: 'Begin afresh',
    trackingRound:
      'One round of gossip with tracking. Each worker steps along its gradient plus its correction. Neighbors exchange models and trackers. Each averages both, and its correction grows by the difference between the averaged tracker and its own.',
    previous: 'Previous',
    next: 'Next',
    finish: 'Finish',
    allControls: 'Show all controls',
    fewControls: 'Show only the controls of this lesson',
  },
  /** for a lesson that the host presents to all tabs of the room */
  presentation: {
    show: 'Show this lesson in every tab',
    leads: (tabs: number) => `All ${tabs} tabs show this lesson and train together. You lead.`,
    hasAssignment: (tabs: number) =>
      `All ${tabs} tabs show this assignment. Each trains its own runs.`,
    fewTabs: (tabs: number, workers: number) =>
      `The lesson was written for ${workers} workers. With ${tabs}, each may average with all the others, so that all end up knowing the same. Let more tabs join.`,
    figuresDiffer: (tabs: number, workers: number) =>
      `The figures in its texts are from ${workers} workers; with ${tabs} tabs, yours will differ.`,
    stop: 'Stop showing it',
    follows: 'The host of this room leads the lesson. Steps and runs begin here by themselves.',
    leftLesson: 'Your class is in a lesson.',
    back: 'Back to the lesson',
    unknown:
      'The host shows a lesson that this version of the lab does not know. Reload this page.',
  },
} as const
