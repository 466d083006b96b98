/*
 * The texts of the page that measures a device's training speed.
 */

import type { BackendName } from '../../../engine/index.ts'

export const texts = {
  title: 'How fast is my device?',
  subtitle: 'with each engine that works here',
  introduction:
    'Each model trains for a few seconds on each engine, in turns, with made-up images. Close other programs first, and keep this page in front. Nothing is sent anywhere.',
  start: 'Measure',
  measureAgain: 'Measure again',
  stop: 'Stop',
  progress: (doneCount: number, totalCount: number) => `${doneCount} of ${totalCount} measurements`,
  profiling: 'Now what limits it …',
  finished: (model: string, rate: string, engine: string) =>
    `This device learns from ${rate} images a second with ${model}, ${engine}.`,
  nothingMeasured: 'Nothing was measured.',
  speeds: 'Images a second',
  speedsHelp:
    'The median of three rounds, with steps pipelined as in a run. The lab chooses the fastest engine by itself, but never the one with 16-bit floats, whose results are less exact. TensorFlow.js is here to compare.',
  model: 'Model',
  engines: {
    wgsl: 'GPU',
    'wgsl-f16': 'GPU, 16-bit floats',
    simd: 'CPU, one core',
    fma: 'CPU, fused',
    int16: 'CPU, integers',
    wasm: 'TensorFlow.js, CPU',
    webgpu: 'TensorFlow.js, GPU',
    webgl: 'TensorFlow.js, WebGL',
    cpu: 'TensorFlow.js, plain',
  } satisfies Record<BackendName, string>,
  enginePhrases: {
    wgsl: 'on its GPU',
    'wgsl-f16': 'on its GPU with 16-bit floats',
    simd: 'on one core of its CPU',
    fma: 'on one core of its CPU',
    int16: 'on one core of its CPU',
    wasm: 'with TensorFlow.js',
    webgpu: 'with TensorFlow.js',
    webgl: 'with TensorFlow.js',
    cpu: 'with TensorFlow.js',
  } satisfies Record<BackendName, string>,
  failed: 'failed',
  selfTestPassed: 'Its results were compared with the CPU’s, and agree.',
  limitsTitle: 'What limits it',
  limitsHelp:
    'The share of what the device reaches with multiplications and additions alone, and of its speed of reading and writing memory. The kernels that take the most time are the first to improve.',
  peakShareColumn: 'Of its peak',
  memoryShareColumn: 'Of its memory speed',
  slowest: 'Slowest kernels',
  gpuLabel: 'GPU',
  noGpu: 'none that WebGPU can use',
  peakLabel: 'Peak',
  memoryLabel: 'Memory',
  copy: 'Copy the report',
  copied: 'Copied',
  report: 'Report',
  reportHelp:
    'To compare with others, or for a bug report. On a GPU, the time to the first step includes compiling, the self-test and autotuning, which picks the fastest variant of each kernel.',
} as const
