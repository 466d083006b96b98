// Which tests belong to which suite. `npm run test:full` has all of them. A test in Node or a unit test in Chromium is part of `npm test` unless its
// file is listed here; a test of the whole product is part of it if its title ends with `CORE_TAG`.

export const CORE_TAG = '@core'

/** Files that take more than about five seconds on a quiet core. Three such files stay in: simulation, algorithms' reference cases, and data sets. */
const long = [
  'src/app/lab/run/data-sets.browser.test.ts',
  'src/app/record/metrics/metrics.test.ts',
  'src/cli/algorithms/algorithms.test.ts',
  'src/cli/command.test.ts',
  'src/cli/commands/record.test.ts',
  'src/cli/library.test.ts',
  'src/cli/paper/chosen-runs.test.ts',
  'src/cli/paper/paper.test.ts',
  'src/cli/pictures/pictures.test.ts',
  'src/cli/results.test.ts',
  'src/cli/server/strangers.test.ts',
  'src/cli/sweep/queue.test.ts',
  'src/cli/sweep/sweep.test.ts',
  'src/cli/tables/tables.test.ts',
  'src/cli/threads/threads.test.ts',
  'src/cluster/astray-clients.test.ts',
  'src/cluster/clients.test.ts',
  'src/cluster/coordinator/class.test.ts',
  'src/cluster/coordinator/fuzz.test.ts',
  'src/cluster/coordinator/hostile.test.ts',
  'src/cluster/coordinator/losses.test.ts',
  'src/cluster/device-loss.browser.test.ts',
  'src/cluster/example-tables.test.ts',
  'src/cluster/insight.test.ts',
  'src/cluster/joining.test.ts',
  'src/cluster/limits/limits.test.ts',
  'src/cluster/model-files/model-files.test.ts',
  'src/cluster/own-tables.test.ts',
  'src/cluster/quadratic/quadratic.test.ts',
  'src/cluster/reference/gt-dsum.test.ts',
  'src/cluster/reference/limits.test.ts',
  'src/cluster/reference/quasi-global.test.ts',
  'src/cluster/reference/reference.test.ts',
  'src/cluster/run-worker.test.ts',
  'src/cluster/running-statistics.test.ts',
  'src/cluster/saving.test.ts',
  'src/cluster/text.test.ts',
  'src/cluster/threads/threads.test.ts',
  'src/engine/backends/simd/simd.test.ts',
  'src/engine/backends/tfjs/tfjs.browser.test.ts',
  'src/engine/backends/wgsl/kernels/kernels.test.ts',
  'src/engine/backends/wgsl/runner.browser.test.ts',
  'src/engine/backends/wgsl/wgsl.browser.test.ts',
  'src/engine/data/opfs-dataset.browser.test.ts',
  'src/engine/other-shapes.test.ts',
  'src/engine/same-numbers.test.ts',
  'src/engine/tables/read/read.test.ts',
  'src/engine/trained/stepwise.test.ts',
  'src/engine/trainer/evaluation.test.ts',
  'src/p2p/exchange/exchange-order.test.ts',
]

export const suites = {
  quick: {
    groups: ['checks', 'node'],
    without: long,
    announced: 'The quick tests usually take two minutes on two cores; `npm test` also has those in Chromium.',
  },
  core: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: long,
    onlyTagged: true,
    announced:
      'These tests cover every layer, and usually take five to ten minutes on two cores. `npm run test:full` has the long ones too.',
  },
  full: {
    groups: ['checks', 'node', 'browser', 'e2e'],
    without: [],
    announced: 'All tests usually take 25 to 45 minutes on two cores. `npm test` covers every layer in less than ten.',
  },
}
