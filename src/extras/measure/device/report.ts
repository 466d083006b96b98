/*
 * Formats a device's measured training speeds as text that people can copy and send. An engine is a
 * backend of the lab, or TensorFlow.js.
 */

import type { DeviceSpeed, EngineSpeed } from './device-speed.ts'

/** Formats a speed with two significant digits, which is as far as repeated measurements agree. */
export const formatSpeed = (speed: number) => Number(speed.toPrecision(2)).toLocaleString('en')

/**
 * Formats the results as one line: `Tabswarm speed, images/s in batches of 32: cnn wgsl 5,300, simd
 * 1,200; ... (nvidia ampere, Chrome 156)`
 * @param environment describes the browser or Node, and the machine
 */
export function formatSpeedLine(
  { adapter, batch, models, peakGflops, memoryGBs }: DeviceSpeed,
  environment: string,
): string {
  const speeds = models.map(({ model, engines }) => {
    const engineTexts = engines.map(
      ({ engine, imagesPerSecond, problem, tested: hasPassedSelfTest }) => {
        const speedText =
          imagesPerSecond === null
            ? 'not measured'
            : `${formatSpeed(imagesPerSecond)}${hasPassedSelfTest ? ' (self-test passed)' : ''}`
        return `${engine} ${problem === null ? speedText : `failed (${problem})`}`
      },
    )
    return `${model} ${engineTexts.join(', ')}`
  })
  const peak = peakGflops === null ? [] : [`${formatSpeed(peakGflops)} GFLOP/s`]
  const memory = memoryGBs === null ? [] : [`${formatSpeed(memoryGBs)} GB/s`]
  const facts = [...peak, ...memory, adapter ?? 'no GPU', environment]
  return `Tabswarm speed, images/s in batches of ${batch}: ${speeds.join('; ')} (${facts.join(', ')})`.replace(
    /\s+/g,
    ' ',
  )
}

/** Lists an engine's time to its first step, and the results of its self-test. */
function listEngineDetails({ firstStepSeconds, selfTest, reason }: EngineSpeed): string[] {
  const details =
    firstStepSeconds === undefined ? [] : [`first step after ${firstStepSeconds.toFixed(1)} s`]
  if (!selfTest) return details
  const errors = `loss ${selfTest.loss.toExponential(0)}, gradient ${selfTest.gradient.toExponential(0)}`
  return [
    ...details,
    `self-test passed (relative errors: ${errors})`,
    `kernels: ${selfTest.kernels}`,
    ...(reason ? [reason] : []),
  ]
}

/**
 * Formats a paragraph for each model. The last line is that of `formatSpeedLine`, where programs
 * look for it.
 */
export function formatSpeedReport(speed: DeviceSpeed, environment: string): string {
  const paragraphs = speed.models.map(({ model, engines, limits: bottlenecks }) => {
    const engineLines = engines.flatMap((engineSpeed) => {
      if (engineSpeed.imagesPerSecond === null) return []
      const lines = [
        `${formatSpeed(engineSpeed.imagesPerSecond)} images/s`,
        ...listEngineDetails(engineSpeed),
      ]
      return `${engineSpeed.engine}: ${lines.join('\n    ')}`
    })
    const kernelLines = bottlenecks?.slowest.map(
      ({ kernel, size, share }) => `\n    ${(100 * share).toFixed(0)} % ${kernel} (${size})`,
    )
    return [
      model,
      ...engineLines,
      ...(kernelLines ? [`slowest kernels of ${engines[0].engine}:${kernelLines.join('')}`] : []),
    ].join('\n  ')
  })
  return [...paragraphs, formatSpeedLine(speed, environment)].join('\n\n')
}
