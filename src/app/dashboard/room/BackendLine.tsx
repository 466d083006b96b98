import { Tooltip } from '@mantine/core'
import { memo } from 'react'
import { type BackendChoice, isOnGpu } from '../../../engine/index.ts'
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
  return (
    <Tooltip label={why} w={280} events={{ hover: true, focus: true, touch: true }}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: focus shows why this backend was taken */}
      <div className="member-backend dim" tabIndex={0}>
        <span className="backend-name">{name}</span>
        {selfTest && <span>{swarmTexts.selfTestPassed}</span>}
        <span className="cut">{hardwareText(backend)}</span>
        {cores && cores > 1 && <span>{swarmTexts.cores(cores)}</span>}
      </div>
    </Tooltip>
  )
})

/** The hardware in use, and the graphics adapter even if it is not used. */
function hardwareText({ name, adapter, hardware }: BackendChoice): string {
  if (isOnGpu(name)) return adapter ?? 'graphics adapter'
  if (!adapter) return 'CPU, no WebGPU here'
  return hardware ? `CPU, as chosen; GPU: ${adapter}` : `CPU, GPU is software: ${adapter.replace(/ \(software\)$/, '')}`
}
