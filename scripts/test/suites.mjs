// Which tests belong to which suite. `npm run test:full` has all of them. A test in Node or a unit test in Chromium is part of `npm test` unless its
// file is listed here; a test of the whole product is part of it if its title ends with `CORE_TAG`.

const CORE_TAG = '@core'
const SLOW_TAG = '@slow'

/** These files and the tests with `SLOW_TAG` take half of all the time. `.ci/run` has them last, and leaves them out on a slow machine. */
const slow = [
  'src/cli/runs/int16.test.ts',
  'src/cli/runs/results.test.ts',
  'src/cli/system/wide-vectors.test.ts',
  'src/cluster/gpu/faulty-drivers.browser.test.ts',
  'src/cluster/gpu/groups.browser.test.ts',
  'src/cluster/gpu/read-backs.browser.test.ts',
  'src/cluster/simulation/combinations.test.ts',
  'src/cluster/simulation/text.test.ts',
  'src/cluster/worker/faults.test.ts',
  'src/cluster/worker/large-model.test.ts',
  'src/engine/backends/wgsl/mutation.browser.test.ts',
  'src/engine/backends/wgsl/runner.browser.test.ts',
  'src/extras/experiments/commands/sweep/sweep.test.ts',
  'src/extras/own-data/commands/tables/tables.test.ts',
]

/** Other files that take more than about five seconds on a quiet core. A few such files stay in, so that `npm test` covers every layer. */
const long = [
  'src/app/lab/run/data-sets.browser.test.ts',
  'src/app/record/metrics/metrics.test.ts',
  'src/cli/algorithms/algorithms.test.ts',
  'src/cli/command.test.ts',
  'src/extras/experiments/commands/record.test.ts',
  'src/cli/library.test.ts',
  'src/cli/runs/lora.test.ts',
  'src/extras/experiments/commands/paper/chosen-runs.test.ts',
  'src/extras/experiments/commands/paper/paper.test.ts',
  'src/extras/own-data/commands/images/images.test.ts',
  'src/cli/server/strangers.test.ts',
  'src/extras/experiments/commands/sweep/queue.test.ts',
  'src/cli/threads/threads.test.ts',
  'src/cluster/simulation/astray-clients.test.ts',
  'src/cluster/simulation/compression.test.ts',
  'src/cluster/coordinator/class.test.ts',
  'src/cluster/coordinator/fuzz.test.ts',
  'src/cluster/coordinator/hostile.test.ts',
  'src/cluster/coordinator/losses.test.ts',
  'src/cluster/worker/device-loss.browser.test.ts',
  'src/extras/own-data/loader/example-tables.test.ts',
  'src/cluster/results/disagreement.test.ts',
  'src/cluster/worker/many-workers.test.ts',
  'src/cluster/worker/protected-runs.test.ts',
  'src/cluster/worker/insight.test.ts',
  'src/cluster/worker/joining.test.ts',
  'src/cluster/limits/limits.test.ts',
  'src/cluster/model-files/model-files.test.ts',
  'src/extras/own-data/loader/own-tables.test.ts',
  'src/extras/measure/quadratic/quadratic.test.ts',
  'src/cluster/reference/gt-dsum.test.ts',
  'src/cluster/reference/limits.test.ts',
  'src/cluster/reference/quasi-global.test.ts',
  'src/extras/measure/verify/reference.test.ts',
  'src/cluster/worker/running-statistics.test.ts',
  'src/cluster/checkpoint/saving.test.ts',
  'src/cluster/threads/threads.test.ts',
  'src/engine/backends/simd/simd.test.ts',
  'src/engine/backends/tfjs/tfjs.browser.test.ts',
  'src/engine/backends/wgsl/kernels/kernels.test.ts',
  'src/engine/backends/wgsl/naga.test.ts',
  'src/engine/backends/wgsl/wgsl.browser.test.ts',
  'src/cluster/datasets/opfs-dataset.browser.test.ts',
  'src/engine/models/other-shapes.test.ts',
  'src/engine/base/same-numbers.test.ts',
  'src/extras/own-data/tables/read/read.test.ts',
  'src/extras/own-data/text/stepwise.test.ts',
  'src/p2p/exchange/exchange-order.test.ts',
]

/** Part of `npm test`, but some of their tests need the data sets beside the checkout. */
const withData = ['src/cli/datasets/datasets.test.ts']

const partOfFull = (unitFilter, e2eFilter, announced) => ({
  groups: ['node', 'browser', 'e2e'],
  without: [],
  unitFilter,
  e2eFilter,
  announced,
})

export const suites = {
  quick: {
    groups: ['checks', 'node'],
    without: [...long, ...slow],
    announced: 'The quick tests usually take two minutes on two cores; `npm test` also has those in Chromium.',
  },
  core: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: [...long, ...slow],
    e2eFilter: ['--grep', CORE_TAG],
    announced: 'These tests cover every layer, and take 7 to 20 minutes on two cores. `npm run test:full` has the long ones too.',
  },
  full: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: [],
    announced: 'All tests take 40 to 100 minutes on two cores. `npm test` covers every layer in a fifth of that.',
  },
  rest: partOfFull([...long, ...withData, ...slow], ['--grep-invert', CORE_TAG], 'These are the tests that `npm test` leaves out.'),
  medium: partOfFull(
    [...long, ...withData],
    ['--grep-invert', `${CORE_TAG}|${SLOW_TAG}`],
    'These are the tests that `npm test` leaves out, without the slowest. They take 15 to 40 minutes on two cores.',
  ),
  slow: partOfFull(slow, ['--grep', SLOW_TAG], 'These are the slowest tests. They take 20 to 50 minutes on two cores.'),
}
