/*
 * The texts of assignments: the student's table of runs, the file to hand in, and the teacher's
 * check.
 */

import { formatCount, isolateBidi } from '../../../app/api/base.ts'

const formatRunCount = (count: number) => `${formatCount(count)} ${count === 1 ? 'run' : 'runs'}`

export const handInTexts = {
  questions: 'Questions',
  answerHint: 'This browser keeps what you write. Hand it in from “Assignment”, beside the charts.',
  answersItem: (title: string) => `Answers to “${title}”`,
  nameItem: 'The student’s name',
  table: {
    title: 'Runs of this assignment',
    help: 'Each row is one run of the lesson, with simulated workers in this tab. The same row gives the same model on every computer, to the last bit, so it does not matter where you run it.',
    label: 'Table of runs',
    name: 'Run',
    accuracy: 'Accuracy',
    sent: 'Upload per worker',
    time: 'Time',
    state: 'State',
    run: 'Run',
    runRow: (label: string) => `Run “${label}”`,
    busy: 'A run is in progress',
    done: 'done',
    diverged: 'diverged',
    doneCount: (done: number, total: number) =>
      done === total
        ? `All ${formatRunCount(total)} are done.`
        : `${formatCount(done)} of ${formatRunCount(total)} done.`,
    timeLeft: (seconds: number) =>
      seconds < 90
        ? `About ${10 * Math.ceil(seconds / 10)} seconds left.`
        : `About ${Math.ceil(seconds / 60)} minutes left.`,
    runMissing: (count: number, total: number) =>
      count === total ? `Run all ${formatCount(total)}` : `Run the missing ${formatCount(count)}`,
    stop: 'Stop',
    share: (tabs: number) => `Share among ${formatCount(tabs)} tabs`,
    shareHint: 'Each tab of this room trains another row, and all tabs get all results',
    hostCanShare: (host: string) =>
      `${isolateBidi(host)}, the host, can share them among all tabs.`,
    inTab: (name: string) => `in ${isolateBidi(name)}`,
  },
  /** above the names of the classes */
  shardsHead: 'worker',
  save: {
    title: 'Hand in',
    help: 'One file with everything: your answers, the table, the curves, who had which pictures, all settings, and how to repeat each run. It opens in any browser, without the lab, and can be printed or saved as PDF from there.',
    name: 'Your name',
    nothingMissing: 'Nothing is missing.',
    missing: 'You can save the file now, but this is missing:',
    noName: 'your name',
    noRuns: (labels: readonly string[]) => `${formatRunCount(labels.length)}: ${labels.join(', ')}`,
    noAnswers: (count: number) => (count === 1 ? 'an answer:' : `${formatCount(count)} answers:`),
    inStep: (step: number) => `step ${step}`,
    save: 'Save file to hand in',
    preview: 'Look at it first',
    forget: 'Clear my name and answers',
    forgotten: 'Your name and answers are cleared.',
    saved: (name: string) => `Saved “${name}.html”. Hand in this file.`,
  },
  /** the file that is handed in */
  page: {
    noName: 'No name',
    subtitle: (date: string) =>
      `Written ${date} UTC by Tabswarm, a federated training lab in browser tabs.`,
    runs: 'Runs',
    answers: 'Answers',
    noAnswer: 'No answer.',
    curves: 'Curves',
    shards: 'Who has what',
    repeat: 'How to repeat the runs',
    repeatHelp:
      'Each command gives the same model as below, with the same sha256, on any computer.',
    earlierTrainer: 'An earlier trainer has computed this model, so the command may give another.',
    settings: 'Other settings, the same in all runs that have them',
    notRun: 'not run',
  },
  /** for teachers */
  check: {
    forTeachers: 'For teachers: check what was handed in…',
    title: 'Check',
    help: 'The same settings give the same model on every computer, down to its sha256. A run is verified by your own, so repeat each once. Until then, it is only compared with what most others have. Nothing leaves this page.',
    open: 'Open files…',
    close: 'Close check',
    table: 'Table for spreadsheets (.csv)',
    file: 'File',
    empty:
      'Open the files that students have handed in, or drop them here: one, or all at once. A .zip from your course system will do.',
    expected:
      'expected the page (.html) that a student saves under “Hand in”. The report of a run is for a browser, and links to the metrics.jsonl that opens here',
    tooLarge: (maxSize: string) =>
      `more than ${maxSize} in one archive; unpack it, and open a part of its files`,
    altered: (field: string, value: string) =>
      `it cannot be checked, because it was changed after the lab saved it (${field}: got ${value}). Ask for it again`,
    newer: (field: string, value: string) =>
      `${field}: got ${value}; a newer Tabswarm has saved it, so update this one`,
    notYours:
      'This assignment is known only from these files, so none counts as checked. Open your own link or file of it, and it decides what is complete.',
    refused: (file: string, reason: string) => `${file}: ${reason}`,
    summary: (files: number, checked: number) =>
      `${formatCount(files)} ${files === 1 ? 'file' : 'files'}, of which ${formatCount(checked)} checked: unedited, with all answers, and with the same runs as yours.`,
    result: 'Result',
    fileVerdicts: {
      checked: 'checked',
      differs: 'differs',
      incomplete: 'incomplete',
      unchecked: 'not checked',
    },
    student: 'Student',
    answers: 'Answers',
    teacherRuns: 'Your runs',
    repeat: 'Repeat',
    repeatRow: (label: string) => `Repeat “${label}” in this tab`,
    answeredCount: (answered: number, questions: number) => `${answered} of ${questions}`,
    written: 'Written',
    newest: 'newest',
    edited: 'edited',
    editedHint:
      'The page is not as the lab wrote it. Somebody has changed it, or a program has saved it anew. What counts are the numbers in this table, and the answers below.',
    verdicts: {
      same: 'same',
      'like-others': 'like most',
      differs: 'differs',
      'earlier-trainer': 'earlier trainer',
      missing: 'not run',
      unknown: 'cannot compare',
    },
    sameExplanation:
      '“same”: model (sha256), accuracy and bytes are those of your own run. “like most”: they are those of most files, which proves nothing until you repeat the run. Answers are not compared.',
    findings: 'To look at',
    finding: (student: string, row: string, reason: string) => `${student}, “${row}”: ${reason}.`,
    allAnswers: 'All answers',
    noAnswer: 'no answer',
    noOtherRun: 'Nobody else has this run. Repeat it to compare',
    noMajority: 'The files disagree. Repeat this run to see who is right',
    noChecksum: 'The file has no sha256 of this model',
    unknownEngine: 'It is not known what computed this run',
    otherEngine: (submitted: string, reference: string) =>
      `Computed with ${submitted}, and the other with ${reference}, which round differently`,
    ofEarlierTrainer: (differences: string) =>
      `The file says that an earlier trainer has computed this run, so it cannot be verified: ${differences}`,
    referenceOfEarlierTrainer:
      'It differs from a run of an earlier trainer. Repeat this run to compare',
    accuracy: 'accuracy',
    sent: 'sent',
    valueDiffers: (quantity: string, submitted: string, reference: string) =>
      `${quantity} ${submitted} instead of ${reference}`,
    otherModel: 'another model (sha256)',
    likeOthers: (count: number) =>
      `, as in ${formatCount(count)} other ${count === 1 ? 'file' : 'files'}`,
    otherNumbers: 'other numbers behind the same rounded ones',
  },
} as const
