/*
 * The texts about past runs: the list of stored runs, checkpoints, interrupted runs and replays.
 */

import { formatCount } from '../../base/format.ts'

export const pastRunTexts = {
  storedRuns: {
    hasModel: 'model kept',
    hasCheckpoint: 'checkpoint kept',
    title: 'Runs kept in this browser',
    help: 'This browser keeps every run that ends on this page, with its metrics, predictions and model, until you delete it. Nothing is sent anywhere.',
    import: 'Open run…',
    sweep: 'Results of a sweep',
    importHint:
      'Opens a file from “Save checkpoint” to continue that run, “Everything (.zip)” or a metrics.jsonl file to replay it, a model, a config.json or summary.json for its settings, a lesson, a record, or what a student has handed in. You can also drop the file onto the page',
    tookSettings: (file: string) =>
      `The settings of ${file} are in the form. Start repeats that run; its metrics.jsonl has the curves.`,
    isSweep: 'these are the results of a sweep. Open them under Runs, “Results of a sweep”',
    isTrace: 'this trace is for ui.perfetto.dev. To open its run, take “Everything (.zip)”',
    loading: 'Reading the list…',
    opening: (name: string) => `Opening ${name}…`,
    cancel: 'Cancel',
    empty: 'No runs yet. Every run that ends on this page is kept here.',
    otherAddress: 'Is a run or model missing? The browser keeps separate ones for this lab at',
    refused: (reason: string) =>
      `Runs are lost when you close this page; export those you want to keep. They cannot be stored: ${reason}.`,
    mayBeEvicted:
      'This browser may delete these runs after seven days without a visit to this page. Export those that you want to keep for longer.',
    columns: {
      name: 'Name',
      when: 'Ended',
      workers: 'Workers',
      accuracy: 'Result',
      sent: 'Upload per worker',
      actions: 'Actions',
    },
    accuracyHint:
      'Accuracy of the averaged model at the last evaluation; for a regression its R², and for text its test loss in bits per character',
    sentHint: 'Upload per worker, on average',
    nameInputLabel: (name: string) => `Name of “${name}”`,
    continue: (name: string) => `Continue “${name}”`,
    busy: (name: string) => `A run is in progress. Stop it before you continue “${name}”.`,
    replay: (name: string) => `Replay “${name}”`,
    compare: (name: string) => `Show the lines of “${name}” in the charts`,
    onScreen: (name: string) => `“${name}” is on screen`,
    notEvaluated: (name: string) =>
      `“${name}” was never evaluated, so there is nothing to compare.`,
    export: (name: string) => `Export “${name}”`,
    delete: (name: string) => `Delete “${name}”`,
    deleted: (name: string) => `Moved “${name}” to the trash.`,
    undo: 'Undo',
    compareVariants: (name: string) => `Compare “${name}” with other settings and seeds`,
    more: (count: number) => `Show older runs (${count})`,
    notMoved: (reason: string) =>
      `Some of what this browser has stored is not listed under “Runs” yet: ${reason}. It stays stored, and the next page tries again.`,
    notKept: (name: string, reason: string) =>
      `“${name}” could not be stored in this browser: ${reason}. It lasts only as long as this page.`,
    showStorage: 'Free space or download',
    gone: (name: string) => `Another tab has deleted the metrics of “${name}”.`,
    imported: (name: string) => `Opened “${name}” and added it to the runs in this browser.`,
    cutOff: (file: string) =>
      `The last line of ${file} is incomplete and was skipped. The program that wrote it was probably interrupted.`,
    notMetrics: (file: string) =>
      `${file} is not a recorded run. Choose a metrics.jsonl file, or “Everything (.zip)”.`,
    notImported: (file: string, reason: string) => `${file}: ${reason}`,
  },
  checkpoint: {
    save: 'Save checkpoint (.npz)',
    none: 'This browser has no checkpoint of this run. A finished run keeps only its model',
    notWhole:
      'A checkpoint file needs the states of all workers, and this browser lacks some. Continue the run under “Runs”, or take its model',
    opened: (file: string, position: string) => `Continuing ${file} after ${position}.`,
  },
  /** a run that was stopped, or ended with its page */
  interrupted: {
    title: 'Interrupted run',
    text: (name: string, position: string, steps: number) =>
      `“${name}” was interrupted. Continue from ${position} of ${formatCount(steps)}?`,
    continue: 'Continue',
    continueSimulated: 'Continue simulated',
    hadTabs: (earlier: number, open: number) =>
      `It had ${earlier} tabs, and this room has ${open}.`,
    openTabs: (missing: number) =>
      `Open ${missing} more ${missing === 1 ? 'tab' : 'tabs'} and continue`,
    oneTabPerClick: 'If the browser opens only one, press the button there again.',
    roomRunNotStored: (reason: string) =>
      `This run could not be stored: ${reason}. It trains on, but cannot continue from here once all its tabs are closed.`,
    dismiss: 'Not now',
    dismissHint: 'The run can still continue from its row under “Runs”',
    alreadyContinued: 'Another tab has already continued this run.',
    dataMissing: (examplesNoun: string, trainedCount: number, availableCount: number) =>
      `This run learned from ${formatCount(trainedCount)} ${examplesNoun === 'passages' ? 'passages of text' : examplesNoun} of your own, and this tab has ${formatCount(availableCount)}. Bring back the same ones to continue it.`,
    notStored: (reason: string) =>
      `This run will be lost if you close or reload this page, because it could not be stored: ${reason}. “Save checkpoint” in the “Export” menu writes it to a file.`,
  },
  /** what plays in the charts before the first run of a browser */
  example: {
    title: 'Example',
    text: 'Six workers learn to name shapes. Press Start for a run of your own.',
    sentence: 'The charts show a recorded example.',
    again: 'Play',
    leave: 'Hide example',
  },
  replay: {
    sentence:
      'This is a recording; nothing is being trained. Use the slider above the charts to move through it.',
    title: 'Recording',
    slider: 'Position in the recording',
    place: (position: string, duration: string, step: string) =>
      `${position} of ${duration}, ${step}`,
    playing: (duration: string) => `playing, ${duration} in all`,
    play: 'Play',
    pause: 'Pause playing',
    speed: 'Speed',
    end: 'To the end',
    settings: 'Use these settings',
    settingsHint: 'Copy the settings of this run into the form',
    leave: 'Leave recording',
    busy: 'A run is in progress. Stop it before you open a recording.',
    notYet: 'Not yet at this point of the recording',
    simulationNote:
      'The workers in this recording were simulated. Bytes were counted as if they had been sent.',
  },
} as const
