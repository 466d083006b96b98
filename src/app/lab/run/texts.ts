import { formatCount } from '../../base/format.ts'

/** The form of the next run. */
export const runTexts = {
  where: {
    label: 'Where the workers run',
    tabs: 'Tabs of this room',
    simulated: 'Simulated here',
    help: 'Either each tab in the room is a worker, or this tab simulates a whole cluster by itself. Both give the same numbers. Simulated workers share one processor, so more of them take longer. Meanwhile, this tab takes no part in runs of other tabs.',
    cores: 'Processor cores',
    allCores: (count: number) => `all ${count}`,
    coresHelp:
      'The most cores that this tab may use. Tabs in the same browser share them. The number of cores does not change the results.',
  },
  algorithms: {
    groups: {
      neighbors: 'Gossip with neighbors',
      neighborsCompressed: 'Gossip, compressed',
      everybody: 'Average over all workers',
      everybodyCompressed: 'Average over all workers, compressed',
      nobody: 'No communication',
    },
    none: 'No algorithm found',
  },
  recipe: {
    label: 'Recipe',
    options: { usual: 'Simple', fast: 'Fast on photos', photos: 'Good start' },
    help: 'Sets the network and how it is trained. The fast one learns most from photos in little time; the simple one is easier to understand and to compare. With a good start, a published network (DINOv2 by Meta AI, Apache License 2.0) looks at the pictures first, and workers train only a small model behind it. You can change each of the settings afterwards',
  },
  nextStart: 'Changes apply to the next run.',
  advanced: (changed: number) => (changed === 0 ? 'Advanced' : `Advanced (${changed} changed)`),
  batchTooLarge: (most: number) =>
    most === 0
      ? 'There are fewer training pictures than workers. Choose a larger training set.'
      : `Each worker has only ${formatCount(most)} ${most === 1 ? 'picture' : 'pictures'}. Choose a batch size of at most ${formatCount(most)}.`,
  datasetMissing: 'not available',
  drop: (files: string[]) => `To use it in this browser, drop ${inWords(files)} anywhere on this page.`,
  moreInArchive: 'Its ZIP file has more data sets: choose one under “Data set”, and drop the file again.',
  stillMissing: (files: string[]) => `To prepare the data set, drop ${inWords(files)} as well.`,
} as const

function inWords(names: string[]): string {
  return names.length === 1 ? names[0] : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}
