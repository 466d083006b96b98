import type { BackendChoice } from '../../engine/index.ts'
import { GpuAdvice } from '../dashboard/room/GpuAdvice.tsx'
import type { DurationEstimate } from '../lab/run/use-estimate.ts'
import { useLab } from '../lab/store.ts'
import { deviceTexts as texts } from './texts.ts'

/** What this tab will compute on and why, and what the user can do to get the GPU. */
export function DeviceLine({ pace }: Pick<DurationEstimate, 'pace'>) {
  const backend = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.backend)
  // `pace` is the result of a benchmark, or a string while there is none. The benchmark uses the
  // backend that the run would use, so it shows whether the GPU can train this model.
  const wasMeasuredOnCpu = typeof pace === 'object' && !pace.speed.isOnGpu
  return (
    <div className="device-line small">
      {backend && <p className="dim">{describeDevice(backend, wasMeasuredOnCpu)}</p>}
      {backend && <GpuAdvice backend={backend} label={texts.advice} />}
    </div>
  )
}

function describeDevice(
  { adapter, hardware: isHardwareGpu }: BackendChoice,
  wasMeasuredOnCpu: boolean,
): string {
  if (adapter && isHardwareGpu)
    return wasMeasuredOnCpu ? texts.ruledOut(adapter) : texts.gpu(adapter)
  if (adapter) return texts.software
  if (!isSecureContext) return texts.insecure
  return 'gpu' in navigator ? texts.noAdapter : texts.noWebGpu
}
