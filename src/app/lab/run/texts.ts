/*
 * The texts of the form in which the user configures the next run.
 */

import type { Nouns, SettingOrigin } from '../../../engine/index.ts'
import { formatCount } from '../../base/format.ts'

const formatTabCount = (count: number) => `${count} ${count === 1 ? 'tab' : 'tabs'}`

export const runTexts = {
  where: {
    label: 'Where the workers run',
    tabs: 'Tabs of this room',
    simulated: 'Simulated here',
    help: 'Either each tab in the room is a worker, or this tab simulates a whole cluster by itself. Both give the same numbers. Simulated workers share one CPU, so more of them take longer. Meanwhile, this tab takes no part in runs of other tabs.',
    cores: 'CPU cores',
    allCores: (count: number) => `all ${count}`,
    coresHelp:
      'The most cores that this tab may use. Tabs in the same browser share them. The number of cores does not change the results.',
  },
  algorithms: {
    groups: {
      papers: 'The lab’s three papers',
      recommended: 'Recommended',
      neighbors: 'Gossip with neighbors',
      neighborsCompressed: 'Gossip, compressed',
      everybody: 'Average over all workers',
      everybodyCompressed: 'Average over all workers, compressed',
      nobody: 'No communication',
    },
    none: 'No algorithm found',
  },
  /** where the value of a setting comes from */
  origins: {
    schema: 'the default',
    dataset: 'from the data set',
    model: 'from the model',
    algorithm: 'from the algorithm',
    file: 'from the file',
    recipe: 'from the recipe',
    workers: 'for this many workers',
    user: 'your choice',
    implied: 'from another setting',
  } satisfies Record<SettingOrigin, string>,
  /**
   * The label of the button that resets a setting to the value that it would have without the
   * user's choice.
   */
  backTo: (value: string) => `Back to ${value || 'nothing'}`,
  forget: 'Forget it',
  length: {
    label: 'Length of the run',
    short: 'Short',
    full: (epochs: number) => `Full (${epochs} epochs)`,
    help: (epochs: number) =>
      `A short run shows that the model learns: a tenth of a recipe’s length, one epoch of CIFAR for ResNets, ViTs and the fast CNNs, and otherwise 200 steps. A full run goes ${epochs} times through the training images. For any other length, set the epochs under “Advanced”, or the steps`,
    left: (seconds: number) => `${formatRoughDuration(seconds)} left`,
    compress: 'Send 2 bits per value',
    pacedByWebRtc:
      'WebRTC takes longer here than the gradients. Tabs of one browser can bypass it, with the same results. Their times then say nothing about a network.',
    useDirectLinks: 'Use direct links',
    measuring: 'Measuring how long this run takes here…',
    takes: (seconds: number, isOnGpu: boolean, hasOtherDevices: boolean) =>
      `This run takes ${formatRoughDuration(seconds)} on this device’s ${isOnGpu ? 'GPU' : 'CPU'}${hasOtherDevices ? ', if the other devices and the network keep up' : ''}.`,
  },
  together: {
    label: (tabs: number) => `Train in ${tabs} tabs`,
    help: 'Ends the simulated runs in the tabs of this browser, and starts a run with these settings in which every tab is a worker',
  },
  requiredTabs: {
    title: 'Tabs for this link',
    status(required: number, present: number) {
      const counts = `This link’s run needs ${formatTabCount(required)}, and ${present} ${present === 1 ? 'is' : 'are'} here.`
      if (present < required) return `${counts} Open ${required - present} more, or simulate them.`
      if (present > required) return `${counts} Close ${present - required}, or simulate the run.`
      return counts
    },
    simulate: (count: number) => `Simulate ${count} ${count === 1 ? 'worker' : 'workers'}`,
    train: (count: number) => `Train in ${formatTabCount(count)}`,
    trainInstead: (count: number) => `Train in ${formatTabCount(count)} instead`,
  },
  search: 'Find a setting, lesson, action or page of the manual',
  searchHint: 'Find settings, lessons, help ( / )',
  found: (count: number, unused: readonly string[]) =>
    `${count || 'No'} ${count === 1 ? 'setting' : 'settings'} found.${unused.length > 0 ? ` The chosen data, model and algorithm do not use: ${unused.join(', ')}.` : ''}`,
  nextStart: 'Changes apply to the next run.',
  advanced: (changed: number) => (changed === 0 ? 'Advanced' : `Advanced (${changed} changed)`),
  batchTooLarge: (shardSize: number, { example, examples }: Nouns) =>
    shardSize === 0
      ? `There are fewer training ${examples} than workers. Choose a larger training set.`
      : `Each worker has only ${formatCount(shardSize)} ${shardSize === 1 ? example : examples}. Choose a batch size of at most ${formatCount(shardSize)}.`,
  next: {
    label: 'Train next',
    full: 'The full run',
    iid: 'The same on IID shards',
    withoutTracking: 'The same without tracking',
    basedOn: (name: string) => `These start from “${name}”.`,
    simulatedControls: (workers: number, tabs: number) =>
      `Controls simulate the run’s ${workers} workers, because the room now has ${formatTabCount(tabs)}.`,
  },
  tryAgain: 'Try again',
  serverIsAway: 'The lab’s server does not answer. Is it still running?',
  waitsForDownload: (title: string) => `The run begins when the download of ${title} has ended.`,
  datasetMissing: 'not available',
  drop: (files: string[]) =>
    `To use it in this browser, drop ${joinWithAnd(files)} anywhere on this page.`,
  moreInArchive:
    'Its ZIP file has more data sets: choose one under “Data set”, and drop the file again.',
  stillMissing: (files: string[]) => `To prepare the data set, drop ${joinWithAnd(files)} as well.`,
} as const

function joinWithAnd(names: string[]): string {
  return names.length === 1 ? names[0] : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** Formats a duration with no more precision than an estimate has. */
export function formatRoughDuration(seconds: number): string {
  if (seconds < 8) return 'a few seconds'
  if (seconds < 105) return `about ${10 * Math.round(seconds / 10)} seconds`
  const minutes = seconds / 60
  if (minutes < 20) return `about ${Math.round(minutes)} minutes`
  if (minutes < 92) return `about ${5 * Math.round(minutes / 5)} minutes`
  return `about ${formatCount(minutes / 60)} hours`
}
