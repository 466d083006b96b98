import { formatCount } from '../../base/format.ts'
import type { ItemKind } from '../../record/database/schema.ts'

const kinds: Record<ItemKind, string> = {
  images: 'own images',
  texts: 'own texts',
  table: 'own table',
  network: 'imported network',
  lesson: 'lesson',
  answers: 'answers',
  'hand-ins': 'files that students have handed in',
  comparison: 'comparison',
  'run-examples': 'own examples from a run',
}

export const storageTexts = {
  title: 'Everything else in this browser',
  help: 'Your own data, imported networks, lessons, answers and comparisons stay in this browser until you delete them. Models are kept with their runs.',
  noItems: 'No own data, networks, lessons, answers or comparisons.',
  kinds,
  delete: 'Delete',
  deleteLabel: (name: string) => `Delete “${name}”`,
  space: {
    title: 'What takes the space',
    measuring: 'Measuring the runs',
    runs: 'Runs, with their models and checkpoints',
    items: 'Own data, networks, lessons, answers and comparisons',
    trash: 'Trash',
    caches: 'Caches: data sets and the pretrained backbone',
    dropCaches: 'Clear the caches',
    largest: 'The largest',
  },
  unstored: {
    text: 'These could not be stored, and last only as long as this page. Download them, or free space below and try again.',
    download: 'Download',
    downloadLabel: (name: string) => `Download “${name}”`,
    storeAgain: 'Try again',
  },
  trash: {
    title: (count: number) => `Trash (${formatCount(count)})`,
    help: (days: number) =>
      `What you delete can be restored for ${days} days. A run keeps its model and checkpoint.`,
    restore: 'Restore',
    restoreLabel: (name: string) => `Restore “${name}”`,
    deleteForGood: 'Delete for good',
    deleteForGoodLabel: (name: string) => `Delete for good “${name}”`,
  },
  removal: {
    button: 'Remove everything…',
    title: 'Remove everything from this browser?',
    text: 'This stops the lab in all tabs of this browser, and deletes its runs, models, own data, lessons, answers, names, rooms and caches, also those in the trash. You cannot undo it. Files that you have downloaded stay.',
    confirm: 'Remove everything',
    cancel: 'Cancel',
  },
}
