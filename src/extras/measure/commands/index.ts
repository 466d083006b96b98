import type { CommandExtra } from '../../../cli/extras.ts'
import { isPackage } from '../../../cli/system/paths.ts'
import { createBenchCommand } from './bench.ts'
import { createQuadraticCommand } from './quadratic.ts'
import { createVerifyCommand } from './verify.ts'

/** The installed package lacks these suites. */
const checkoutOnlyExamples: NonNullable<CommandExtra['examples']> = [
  ['bench compressors', 'times top-k, quantization and random blocks'],
  ['bench engine --engines simd,tfjs-wasm', 'compares two engines on the same models and batches'],
  [
    'bench kernels --backend simd --models cnn-dropout --batch 10',
    'shows where the time of a step goes',
  ],
  ['bench gpu-estimate', 'estimates the time of a step on AMD GPUs from their compiler'],
]

export const measureCommands: CommandExtra = {
  helpGroup: 'Check and measure:',
  commands: () => [createVerifyCommand(), createQuadraticCommand(), createBenchCommand()],
  examples: [
    [
      'verify src/cluster/reference/cases/CASE.json',
      'compares an algorithm with a reference case in float64',
    ],
    ['quadratic --steps 100', 'compares GMC and DGC on a small quadratic problem'],
    ['bench device', 'measures the backends of this machine'],
    ...(isPackage ? [] : checkoutOnlyExamples),
  ],
}
