/*
 * The texts of the view for language models, and of the card for adding one's own texts.
 */

import { formatCount, isolateBidi } from '../../../../app/api/base.ts'
import { type Exposure, formatNameList } from '../../../../engine/index.ts'

export const writingTexts = {
  title: 'Writing',
  empty:
    'Press Start. Every worker then learns from the texts of its own authors, and the models write here what they have learned.',
  emptyOwn:
    'Add some text, and press Start when everybody is ready. The models then write here what they have learned.',
  emptyWatching: 'This tab is not taking part in the run. The models stay in the tabs that train.',
  emptyWatchingOwn: 'This tab has too little text to take part, and gets the model at the end.',
  emptyRecording:
    'This recording has no texts. They stay in the browser that did the training, and are not part of metrics files.',
  emptyRecordingOwn: 'A kept run has no samples, because they could repeat your own texts.',
  notYet: 'The models write their first lines after the first evaluation.',
  samplesPending: 'The models are writing their first lines.',
  replayed: 'This run has no model. Train again to write with one.',

  write: 'Write with the model',
  writeHelp:
    'Type how a text begins, and the model goes on, one character after the other. All of it happens on this device. Each time, chance decides anew.',
  beginning: 'How the text begins',
  example: 'My fellow citizens, ',
  start: 'Go on',
  stop: 'Stop',
  model: 'Whose model',
  averagedModel: 'Everyone’s model',
  same: 'every worker has it now',
  /** continues a sentence that begins with the name of a file */
  openedDuringRun: 'is a language model. Stop the run, and open it again to write with it',
  localModelOf: (name: string) => `${isolateBidi(name)}’s own`,
  temperature: 'Temperature',
  temperatureHelp:
    'With 0, the likeliest character always follows, and texts soon repeat themselves. Higher values leave more to chance.',
  written: 'What the model has written',
  isWriting: 'The model is writing.',
  done: (characters: number) =>
    `The model has written ${formatCount(characters)} ${characters === 1 ? 'character' : 'characters'}.`,
  failed: (reason: string) => `The model cannot write: ${reason}`,

  samples: 'From babble to words',
  samplesHelp:
    'After an evaluation, the models continue the same beginning. Everyone’s model is the mean of all workers’ models. The fewer bits a character, the better it predicts texts that nobody trained on.',
  quotedPrompt: (beginning: string) => (beginning === '' ? '' : `“${beginning.trimEnd()} …”`),
  after: (step: string) => `After ${step}`,
  bits: (bits: string) => `${bits} bits a character`,
  /** A canary is a secret code planted in the training texts, to measure memorization. */
  canaryRank: (code: string, { rank, codes }: Exposure) =>
    rank === 1
      ? `Of all ${formatCount(codes)} possible codes, it finds ${code} the likeliest.`
      : `Of all ${formatCount(codes)} possible codes, it finds ${formatCount(rank - 1)} likelier than ${code}.`,
  noSample: (reason: string) => `The models could not write anything: ${reason}`,
} as const

const formatPassages = (count: number) =>
  `${formatCount(count)} ${count === 1 ? 'passage' : 'passages'}`

/** A page has about five passages. */
function formatAsPages(passages: number): string {
  const count = Math.max(1, Math.round(passages / 5))
  return count === 1 ? 'a page' : `${formatCount(count)} pages`
}

/** A passage is a training sequence of fixed length. */
export const ownTextTexts = {
  title: 'Your own texts',
  help: 'The room’s model learns to write like all of these texts. The tabs only tell each other roughly how many passages they have. A passage is a few lines long.',
  private:
    'Your texts never leave this tab. The model may repeat pieces of them, so bring nothing secret.',
  /** A list that others may see names the files, but quotes nothing that was typed. */
  storedName: (typedText: string, fileNames: string[]) =>
    formatNameList([...(typedText.trim() ? ['Typed text'] : []), ...fileNames]),
  joined: (name: string) =>
    `${isolateBidi(name)} is collecting texts for a model that writes like all of you. Add some of yours.`,

  typed: 'Paste or type a text',
  files: 'Add files',
  filesLabel: 'Text files of your own',
  dropHint: 'You can also drop files and folders here.',
  removeFile: (name: string) => `Remove ${name}`,
  removedFile: (name: string) => `${isolateBidi(name)} was removed.`,
  remove: 'Remove my texts',
  removed: 'Your texts were removed.',
  passageCount: (count: number) => `You have ${formatPassages(count)}.`,
  needed: (minPassages: number) =>
    `At least ${formatCount(minPassages)} are needed, which is about ${formatAsPages(minPassages)} of text.`,
  onlyWatching: 'Without them, this tab only watches.',
  shared: (workers: number) => `${formatCount(workers)} simulated workers share them.`,

  countsLabel: 'Who has how much',
  count: formatPassages,

  textTooLong: (length: number, max: number) =>
    `These are ${formatCount(length)} characters together, and a tab can have ${formatCount(max)}. Choose shorter texts.`,
  filesTooLong: (names: string, max: number) =>
    `Left out ${names}, because a tab can have ${formatCount(max)} characters of text.`,
} as const
