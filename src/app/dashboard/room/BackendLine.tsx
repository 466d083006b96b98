import { Tooltip } from '@mantine/core'
import { memo } from 'react'
import { type BackendChoice, isOnGpu } from '../../../engine/index.ts'
import { capitalize } from '../../base/format.ts'
import { swarmTexts } from '../../lab/room/texts.ts'

interface Props {
  backend: BackendChoice
  /** number of cores in use, if known */
  cores?: number | null
}

/** Names a worker's compute backend. A tooltip gives the reason why it was chosen. */
export const BackendLine = memo(function BackendLine({ backend, cores }: Props) {
  const { name, reason, selfTest } = backend
  let explanation = reason
  if (selfTest) explanation += `. ${swarmTexts.selfTest(selfTest.gradient)}`
  if (selfTest?.kernels) explanation += `. Kernels: ${selfTest.kernels}`
  const facts = [
    describeHardware(backend),
    selfTest && swarmTexts.selfTestPassed,
    cores && cores > 1 && swarmTexts.cores(cores),
  ]
    .filter(Boolean)
    .join(' · ')
  return (
    <Tooltip
      label={`${facts}. ${capitalize(explanation)}`}
      w={280}
      events={{ hover: true, focus: true, touch: true }}
    >
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: focus shows why this backend was taken */}
      <div className="member-backend dim" tabIndex={0}>
        <span className="backend-name">{name}</span>
        <span className="cut">{facts}</span>
      </div>
    </Tooltip>
  )
})

/** Describes the hardware in use, and names the GPU even if it is not used. */
function describeHardware({ name, adapter, hardware: isHardwareGpu }: BackendChoice): string {
  if (isOnGpu(name)) return `${name === 'webgl' ? 'WebGL' : 'WebGPU'}: ${adapter ?? 'unknown GPU'}`
  if (!adapter) return 'CPU, no WebGPU here'
  return isHardwareGpu
    ? `CPU, as chosen; GPU: ${adapter}`
    : `CPU, GPU is software: ${adapter.replace(/ \(software\)$/, '')}`
}
