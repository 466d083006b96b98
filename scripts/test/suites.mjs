// Which tests belong to which suite. `npm run test:full` has all of them. A test in Node or a unit test in Chromium is part of `npm test` unless its
// file is listed here; a test of the whole product is part of it if its title ends with `CORE_TAG`.

const CORE_TAG = '@core'

/** Files that take more than about five seconds on a quiet core. Three such files stay in: simulation, algorithms' reference cases, and data sets. */
const long = [
  'src/app/lab/run/data-sets.browser.test.ts',
  'src/app/record/metrics/metrics.test.ts',
  'src/cli/algorithms/algorithms.test.ts',
  'src/cli/command.test.ts',
  'src/extras/experiments/commands/record.test.ts',
  'src/cli/runs/int16.test.ts',
  'src/cli/library.test.ts',
  'src/cli/runs/lora.test.ts',
  'src/extras/experiments/commands/paper/chosen-runs.test.ts',
  'src/extras/experiments/commands/paper/paper.test.ts',
  'src/extras/own-data/commands/images/images.test.ts',
  'src/cli/runs/results.test.ts',
  'src/cli/server/strangers.test.ts',
  'src/extras/experiments/commands/sweep/queue.test.ts',
  'src/extras/experiments/commands/sweep/sweep.test.ts',
  'src/extras/own-data/commands/tables/tables.test.ts',
  'src/cli/threads/threads.test.ts',
  'src/cli/system/wide-vectors.test.ts',
  'src/cluster/simulation/astray-clients.test.ts',
  'src/cluster/simulation/compression.test.ts',
  'src/cluster/coordinator/class.test.ts',
  'src/cluster/coordinator/fuzz.test.ts',
  'src/cluster/coordinator/hostile.test.ts',
  'src/cluster/coordinator/losses.test.ts',
  'src/cluster/worker/device-loss.browser.test.ts',
  'src/extras/own-data/loader/example-tables.test.ts',
  'src/cluster/gpu/faulty-drivers.browser.test.ts',
  'src/cluster/gpu/groups.browser.test.ts',
  'src/cluster/gpu/read-backs.browser.test.ts',
  'src/cluster/simulation/combinations.test.ts',
  'src/cluster/worker/faults.test.ts',
  'src/cluster/worker/many-workers.test.ts',
  'src/cluster/worker/large-model.test.ts',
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
  'src/cluster/simulation/text.test.ts',
  'src/cluster/threads/threads.test.ts',
  'src/engine/backends/simd/simd.test.ts',
  'src/engine/backends/tfjs/tfjs.browser.test.ts',
  'src/engine/backends/wgsl/kernels/kernels.test.ts',
  'src/engine/backends/wgsl/mutation.browser.test.ts',
  'src/engine/backends/wgsl/naga.test.ts',
  'src/engine/backends/wgsl/runner.browser.test.ts',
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

export const suites = {
  quick: {
    groups: ['checks', 'node'],
    without: long,
    announced: 'The quick tests usually take two minutes on two cores; `npm test` also has those in Chromium.',
  },
  core: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: long,
    e2eFilter: ['--grep', CORE_TAG],
    announced:
      'These tests cover every layer, and usually take five to ten minutes on two cores. `npm run test:full` has the long ones too.',
  },
  full: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: [],
    announced: 'All tests usually take 25 to 45 minutes on two cores. `npm test` covers every layer in less than ten.',
  },
  rest: {
    groups: ['node', 'browser', 'e2e'],
    without: [],
    unitFilter: [...long, ...withData],
    e2eFilter: ['--grep-invert', CORE_TAG],
    announced: 'These are the tests that `npm test` leaves out. They usually take 20 to 40 minutes on two cores.',
  },
}
