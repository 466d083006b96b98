import { Tooltip } from '@mantine/core'
import { memo } from 'react'
import { type BackendChoice, isOnGpu } from '../../../engine/index.ts'
import { capitalized } from '../../base/format.ts'
import { swarmTexts } from '../../lab/room/texts.ts'

interface Props {
  backend: BackendChoice
  /** number of cores in use, if known */
  cores?: number | null
}

/** What a worker computes with. The reason for the choice appears on hover, touch and focus. */
export const BackendLine = memo(function BackendLine({ backend, cores }: Props) {
  const { name, reason, selfTest } = backend
  const why = selfTest
    ? `${reason}. ${swarmTexts.selfTest(selfTest.gradient)}${selfTest.kernels ? `. Kernels: ${selfTest.kernels}` : ''}`
    : reason
  const facts = [
    hardwareText(backend),
    selfTest && swarmTexts.selfTestPassed,
    cores && cores > 1 && swarmTexts.cores(cores),
  ]
    .filter(Boolean)
    .join(' · ')
  return (
    <Tooltip
      label={`${facts}. ${capitalized(why)}`}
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

/** The hardware in use, and the graphics adapter even if it is not used. */
function hardwareText({ name, adapter, hardware }: BackendChoice): string {
  if (isOnGpu(name)) return `${name === 'webgl' ? 'WebGL' : 'WebGPU'}: ${adapter ?? 'unknown GPU'}`
  if (!adapter) return 'CPU, no WebGPU here'
  return hardware
    ? `CPU, as chosen; GPU: ${adapter}`
    : `CPU, GPU is software: ${adapter.replace(/ \(software\)$/, '')}`
}
