import { formatBytes, formatCount, isolateBidi } from '../../../../app/api/base.ts'
import type { Outcome } from '../../leaderboard/outcome.ts'

export const recordTexts = {
  title: 'Record',
  by: (name: string) => `by ${isolateBidi(name)}`,
  claim: ({ accuracy, steps, bytes, images }: Outcome) =>
    `${(100 * accuracy).toFixed(2)} % after ${formatCount(steps)} steps, ${formatBytes(bytes)} and ${formatCount(images)} images`,
  entry: 'It qualifies for the tables “fewest bytes” and “fewest images”.',
  noEntry: 'Why it does not qualify for the tables “fewest bytes” and “fewest images”',
  unrepeatable: 'This run is not bitwise reproducible, so it makes no record:',
  name: 'Your name',
  save: 'Save record',
  check: 'Run it again',
  checkOnGpu: 'Check on the GPU, without the hash',
  busy: 'Another run is under way. Stop it first.',
  running: 'Running it again with simulated workers…',
  stopped: 'The run did not finish, so nothing is known about the record.',
  close: 'Close record',
}
