/* What was measured on a device, as text that people can send. */

import type { DeviceSpeed, EngineSpeed } from './device-speed.ts'

/** Rounds a speed to what two measurements have in common. */
export const rateText = (imagesPerSecond: number) =>
  Number(imagesPerSecond.toPrecision(2)).toLocaleString('en')

/**
 * The results in one line that people can send: `Tabswarm speed, images/s in batches of 32: cnn
 * wgsl 5,300, simd 1,200; ... (nvidia ampere, Chrome 156)`
 * @param place the program that has measured, and its machine
 */
export function speedLine(
  { adapter, batch, models, peakGflops, memoryGBs }: DeviceSpeed,
  place: string,
): string {
  const speeds = models.map(({ model, engines }) => {
    const own = engines.map(({ engine, imagesPerSecond, problem, tested }) => {
      const measured =
        imagesPerSecond === null
          ? 'not measured'
          : `${rateText(imagesPerSecond)}${tested ? ' (self-test passed)' : ''}`
      return `${engine} ${problem === null ? measured : `failed (${problem})`}`
    })
    return `${model} ${own.join(', ')}`
  })
  const peak = peakGflops === null ? [] : [`${rateText(peakGflops)} GFLOP/s`]
  const memory = memoryGBs === null ? [] : [`${rateText(memoryGBs)} GB/s`]
  const facts = [...peak, ...memory, adapter ?? 'no GPU', place]
  return `Tabswarm speed, images/s in batches of ${batch}: ${speeds.join('; ')} (${facts.join(', ')})`.replace(
    /\s+/g,
    ' ',
  )
}

/** What is known about an engine besides its speed. */
function detailsOf({ firstStepSeconds, selfTest, reason }: EngineSpeed): string[] {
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

/** A paragraph for each model, and `speedLine` as the last line, where programs look for it. */
export function speedReport(speed: DeviceSpeed, place: string): string {
  const paragraphs = speed.models.map(({ model, engines, limits }) => {
    const measured = engines.flatMap((one) =>
      one.imagesPerSecond === null
        ? []
        : `${one.engine}: ${[`${rateText(one.imagesPerSecond)} images/s`, ...detailsOf(one)].join('\n    ')}`,
    )
    const slowest = limits?.slowest.map(
      ({ kernel, size, share }) => `\n    ${(100 * share).toFixed(0)} % ${kernel} (${size})`,
    )
    return [
      model,
      ...measured,
      ...(slowest ? [`slowest kernels of ${engines[0].engine}:${slowest.join('')}`] : []),
    ].join('\n  ')
  })
  return [...paragraphs, speedLine(speed, place)].join('\n\n')
}
