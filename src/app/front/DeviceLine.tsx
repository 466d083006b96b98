import type { BackendChoice } from '../../engine/index.ts'
import { GpuAdvice } from '../dashboard/room/GpuAdvice.tsx'
import type { Estimate } from '../lab/run/use-estimate.ts'
import { useLab } from '../lab/store.ts'
import { deviceTexts as words } from './texts.ts'

/** What this tab will compute on and why, and what the user can do to get the GPU. */
export function DeviceLine({ pace }: Pick<Estimate, 'pace'>) {
  const backend = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.backend)
  // The measurement takes the backend of the run, so it shows whether the GPU can train this model.
  const wasMeasuredOnCpu = typeof pace === 'object' && !pace.speed.isOnGpu
  return (
    <div className="device-line small">
      {backend && <p className="dim">{describeDevice(backend, wasMeasuredOnCpu)}</p>}
      {backend && <GpuAdvice backend={backend} label={words.advice} />}
    </div>
  )
}

function describeDevice({ adapter, hardware }: BackendChoice, wasMeasuredOnCpu: boolean): string {
  if (adapter && hardware) return wasMeasuredOnCpu ? words.ruledOut(adapter) : words.gpu(adapter)
  if (adapter) return words.software
  if (!isSecureContext) return words.insecure
  return 'gpu' in navigator ? words.noAdapter : words.noWebGpu
}
