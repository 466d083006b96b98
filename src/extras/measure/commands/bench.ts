/*
 * `lab bench SUITE`: the flags and output of the speed benchmarks, which are in ../bench and
 * ../device. An engine is a backend of the lab or another library. Only numbers from the same run
 * on the same machine can be compared.
 */

import { cpus } from 'node:os'
import { Command, Option } from 'commander'
import {
  acceptListOf,
  acceptOneOf,
  createNumberParser,
  createPositiveIntegerParser,
} from '../../../cli/flags/flag-values.ts'
import { SOFTWARE_GPU_HELP } from '../../../cli/system/chromium.ts'
import { isPackage } from '../../../cli/system/paths.ts'
import {
  type CompiledBackendName,
  chooseBackend,
  compiledBackendNames,
  type ModelName,
  modelNames,
  openBackend,
} from '../../../engine/index.ts'
import { benchCompressors } from '../bench/compressors.ts'
import { benchEngines } from '../bench/engine-suite.ts'
import { type EstimateRow, estimateStep, type StepSettings } from '../bench/gpu-estimate.ts'
import { type BenchHost, createNodeHost, startChromiumHost } from '../bench/hosts.ts'
import { benchKernels } from '../bench/kernel-suite.ts'
import { type EngineName, engineNames } from '../bench/page/port.ts'
import { measureStepRegisters, type RegisterRow } from '../bench/registers.ts'
import {
  formatDeviceTable,
  formatEngineTable,
  formatEstimateTable,
  formatKernelTable,
  formatRegisterTable,
} from '../bench/tables.ts'
import { type DeviceSpeed, listAvailableEngines, measureDevice } from '../device/device-speed.ts'
import { formatSpeed, formatSpeedReport } from '../device/report.ts'
import { measureRounds } from '../device/rounds.ts'

interface Flags {
  seconds: number
  json?: boolean
}

interface ModelFlags extends Flags {
  models: ModelName[]
  batch: number
  backend?: CompiledBackendName | 'wasm'
  softwareGpu?: boolean
}

const JSON_HELP = 'print one line of JSON, the last of the output'

export function createBenchCommand(): Command {
  const bench = new Command('bench')
    .description(
      'Measure speed. Only compare figures from the same run on the same machine. The installed package has only `bench device`',
    )
    .addCommand(createDeviceSuite())
  // The other suites are for work on the lab, and some need sources that the package lacks.
  if (isPackage) return bench
  return bench
    .addCommand(createCompressorSuite())
    .addCommand(createEngineSuite())
    .addCommand(createKernelSuite())
    .addCommand(createEstimateSuite())
}

function createDeviceSuite(): Command {
  return createModelSuite(
    'device',
    'how fast this device trains on each engine that works here, and what limits it',
    { seconds: 3, models: ['cnn', 'resnet20-gn', 'vit'], batch: 32 },
  ).action(async ({ models, batch, seconds, json }: ModelFlags) => {
    // The installed package has TensorFlow.js only for pages.
    const engines = (await listAvailableEngines()).filter((name) => !isPackage || name !== 'wasm')
    if (!engines.includes('wgsl')) reportProgress((await chooseBackend('auto', true)).reason)
    reportProgress(`${models.length * engines.length} measurements of ${seconds} s each`)
    let speed: DeviceSpeed | null = null
    let reportedLineCount = 0
    for await (speed of measureDevice({ models, engines, batch, seconds })) {
      const lines = listSpeedLines(speed)
      for (const line of lines.slice(reportedLineCount)) reportProgress(line)
      reportedLineCount = lines.length
    }
    if (!speed) throw new Error('nothing was measured')
    if (speed.models.some((model) => model.engines.some(({ problem }) => problem !== null)))
      process.exitCode = 1
    // On a CPU, the warm-up of these rounds alone would take minutes.
    const rounds = engines.includes('wgsl') ? await measureRounds('wgsl', seconds) : []
    if (json) return printJson('device', { ...speed, rounds })
    const roundLines = rounds.map(
      ({ title, roundMs }) => `A simulated round of ${title}: ${roundMs.toFixed(1)} ms\n`,
    )
    process.stdout.write(
      `${formatDeviceTable(speed)}\n\n${formatSpeedReport(speed, describeMachine())}\n${roundLines.join('')}`,
    )
  })
}

/** Returns a line for each finished measurement, in the order of measuring. */
const listSpeedLines = ({ models }: DeviceSpeed): string[] =>
  models.flatMap(({ model, engines }) =>
    engines.flatMap(({ engine, imagesPerSecond, problem }) => {
      if (problem !== null) return [`${model} on ${engine}: ${problem}`]
      return imagesPerSecond === null
        ? []
        : [`${model} on ${engine}: ${formatSpeed(imagesPerSecond)} images a second`]
    }),
  )

function createCompressorSuite(): Command {
  return createSuite('compressors', 'every compressor on a vector of ResNet20', {
    seconds: 2,
  }).action(async ({ seconds, json }: Flags) => {
    const rows = await benchCompressors(await openBackend(await chooseBackend('simd')), seconds)
    if (json) return printJson('compressors', { adapter: null, rows })
    process.stdout.write(`${describeMachine()}\n`)
    for (const { compressor, medianMs, p95Ms, allocatedKiB, entries } of rows)
      process.stdout.write(
        `${compressor.padEnd(14)} median ${medianMs.toFixed(2)} ms, p95 ${p95Ms.toFixed(2)} ms, ${allocatedKiB.toFixed(0)} KiB allocated, ${entries} entries\n`,
      )
  })
}

function createEngineSuite(): Command {
  const defaultEngines: EngineName[] = ['wgsl', 'simd', 'tfjs-webgpu', 'jax-js-webgpu', 'tfjs-wasm']
  return createModelSuite(
    'engine',
    'training steps of wgsl, simd and their peers, in turns in one Chromium',
    { seconds: 6, models: ['cnn', 'resnet20-gn', 'vit'] },
  )
    .addOption(
      acceptListOf(new Option('--engines <list>', 'which, with commas'), engineNames)
        .default(defaultEngines, defaultEngines.join(','))
        .conflicts('backend'),
    )
    .addOption(
      acceptOneOf(new Option('--backend <name>', 'this engine only, in Node, without a browser'), [
        ...compiledBackendNames,
        'wasm',
      ]),
    )
    .addOption(createSoftwareGpuOption())
    .action(
      async ({
        models,
        batch,
        seconds,
        json,
        backend,
        ...flags
      }: ModelFlags & { engines: EngineName[] }) => {
        const engines: EngineName[] = backend
          ? [backend === 'wasm' ? 'tfjs-wasm' : backend]
          : flags.engines
        const { adapter, rows, failures } = await withBenchHost(
          backend,
          flags.softwareGpu,
          (host) => benchEngines({ models, engines, batch, seconds }, host, reportProgress),
        )
        if (failures.length > 0) process.exitCode = 1
        if (json) return printJson('engine', { adapter, failures, rows })
        process.stdout.write(
          `${describeMachine()}\nadapter: ${adapter ?? 'none'}\n\n${formatEngineTable(rows)}\n`,
        )
      },
    )
}

function createKernelSuite(): Command {
  return createModelSuite(
    'kernels',
    "the kernels of a training step, and their share of the device's peak",
    { seconds: 0.1, models: ['resnet20-gn'] },
  )
    .addOption(
      acceptOneOf(new Option('--engine <name>', 'whose'), compiledBackendNames)
        .default('wgsl')
        .conflicts('backend'),
    )
    .addOption(
      acceptOneOf(
        new Option('--backend <name>', 'this engine, in Node, without a browser'),
        compiledBackendNames,
      ),
    )
    .addOption(createSoftwareGpuOption())
    .action(
      async ({
        models,
        batch,
        seconds,
        json,
        backend,
        ...flags
      }: ModelFlags & { engine: CompiledBackendName }) => {
        const engine = backend && backend !== 'wasm' ? backend : flags.engine
        const result = await withBenchHost(backend, flags.softwareGpu, (host) =>
          benchKernels({ engine, models, batch, seconds }, host, reportProgress),
        )
        if (json) return printJson('kernels', result)
        const { adapter, peakGflops } = result
        process.stdout.write(
          `${describeMachine()}\nadapter: ${adapter ?? 'none'}, ${peakGflops.toPrecision(3)} GFLOP/s of multiply-adds\n\n${formatKernelTable(result)}\n`,
        )
      },
    )
}

interface EstimateFlags extends Pick<StepSettings, 'backend' | 'workers'> {
  models: ModelName[]
  batches: number[]
  json?: boolean
}

function createEstimateSuite(): Command {
  return new Command('gpu-estimate')
    .description(
      "estimate a training step of wgsl on GPUs that are not here, and count its registers and spills on AMD, Apple, Adreno and NVIDIA, with Mesa's compilers (first: npm run gpu-drivers)",
    )
    .addOption(createModelsOption(['resnet20-gn', 'vit']))
    .option(
      '--batches <list>',
      'images per step, separated by commas',
      (text) => text.split(/[,;]/).map(createBatchParser('--batches')),
      [16, 128],
    )
    .option(
      '--workers <number>',
      'simulated workers whose steps are computed at once, with such a batch each',
      createPositiveIntegerParser('--workers'),
      1,
    )
    .option('--json', JSON_HELP)
    .addOption(
      acceptOneOf(new Option('--backend <name>', 'which engine'), ['wgsl', 'wgsl-f16']).default(
        'wgsl',
      ),
    )
    .action(async ({ models, batches, json, ...stepSettings }: EstimateFlags) => {
      const rows: EstimateRow[] = []
      const registers: RegisterRow[] = []
      for (const model of models)
        for (const batch of batches) {
          reportProgress(`compiling ${model} with batches of ${batch}`)
          rows.push(...(await estimateStep({ ...stepSettings, model, batch })))
          registers.push(...(await measureStepRegisters({ ...stepSettings, model, batch })))
        }
      if (new Set(registers.map(({ gpu }) => gpu)).size === 1)
        reportProgress(
          'Only AMD’s compiler is here; on Debian, npm run gpu-drivers unpacks the others.',
        )
      if (json) return printJson('gpu-estimate', { rows, registers })
      process.stdout.write(`${formatEstimateTable(rows)}\n\n${formatRegisterTable(registers)}\n`)
    })
}

function createSuite(name: string, description: string, defaults: { seconds: number }): Command {
  return new Command(name)
    .description(description)
    .option(
      '--seconds <number>',
      'time for each row',
      createNumberParser('--seconds', { above: 0, max: 600 }),
      defaults.seconds,
    )
    .option('--json', JSON_HELP)
}

function createModelSuite(
  name: string,
  description: string,
  defaults: { seconds: number; models: ModelName[]; batch?: number },
): Command {
  const { seconds, models, batch = 16 } = defaults
  return createSuite(name, description, { seconds })
    .addOption(createModelsOption(models))
    .option(
      '--batch <number>',
      'images per step, or stretches of text',
      createBatchParser('--batch'),
      batch,
    )
}

const createModelsOption = (models: ModelName[]) =>
  acceptListOf(new Option('--models <list>', 'which, with commas'), modelNames).default(
    models,
    models.join(','),
  )

const createSoftwareGpuOption = () =>
  new Option('--software-gpu', SOFTWARE_GPU_HELP).conflicts('backend')

/** Runs `work` in this Node process if --backend is given, and otherwise in headless Chromium. */
async function withBenchHost<T>(
  backend: ModelFlags['backend'],
  softwareGpu: boolean | undefined,
  work: (host: BenchHost) => Promise<T>,
): Promise<T> {
  if (!backend) reportProgress('building the page')
  const host = backend ? createNodeHost() : await startChromiumHost({ softwareGpu })
  reportProgress(`in ${host.description}`)
  try {
    return await work(host)
  } finally {
    await host.close()
  }
}

function reportProgress(line: string): void {
  process.stderr.write(`bench: ${line}\n`)
}

function printJson(suite: string, result: object): void {
  process.stdout.write(
    `${JSON.stringify({ schema: 'tabswarm/bench/1', suite, machine: describeMachine(), ...result })}\n`,
  )
}

function describeMachine(): string {
  const [firstCpu, ...otherCpus] = cpus()
  return `${firstCpu?.model.trim() ?? 'unknown CPU'}, ${otherCpus.length + 1} cores, Node ${process.versions.node}`
}

const createBatchParser = (flag: string) =>
  createNumberParser(flag, { integer: true, min: 1, max: 1_024 })
