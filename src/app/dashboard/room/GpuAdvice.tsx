import { UnstyledButton } from '@mantine/core'
import { memo, useId, useState } from 'react'
import type { BackendChoice } from '../../../engine/index.ts'
import { getWebGpuAdvice } from '../../base/webgpu-advice.ts'
import { createInvitation } from '../../lab/room/invitation.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { useLab } from '../../lab/store.ts'
import './cluster.css'

interface Props {
  backend: BackendChoice
  label?: string
}

/** Explains on demand why this tab does not train on the GPU, and what the user can switch on. */
export const GpuAdvice = memo(function GpuAdvice({ backend, label = swarmTexts.gpu.why }: Props) {
  const [isOpen, setIsOpen] = useState(false)
  const advicePanelId = useId()
  const { userAgent, maxTouchPoints } = navigator
  const advice = getWebGpuAdvice({
    backend,
    isSecureContext,
    hasWebGpu: 'gpu' in navigator,
    userAgent,
    maxTouchPoints,
  })
  if (!advice) return null
  return (
    <div className="gpu-advice small">
      <UnstyledButton
        className="more"
        aria-expanded={isOpen}
        aria-controls={advicePanelId}
        onClick={() => setIsOpen(!isOpen)}
      >
        {label}
      </UnstyledButton>
      <div id={advicePanelId} hidden={!isOpen}>
        <p>
          {advice.reason} {swarmTexts.gpu.meanwhile}
        </p>
        <ul>
          {advice.needsHttps && <HttpsAdvice />}
          {advice.steps.map((step) => (
            <li key={step}>{step}</li>
          ))}
        </ul>
      </div>
    </div>
  )
})

/** Links to the HTTPS address of this server, which WebGPU requires, or says how to get one. */
function HttpsAdvice() {
  const { address: serverAddress, command: startCommand } = useLab((state) => state.signaling)
  const invitation = createInvitation(new URL(location.href), serverAddress)
  return invitation?.secure ? (
    <li>
      {swarmTexts.gpu.open} <a href={invitation.url.href}>{invitation.url.origin}</a>
    </li>
  ) : (
    <li>
      {swarmTexts.gpu.serveHttps} <code>{startCommand ?? 'node scripts/start.mjs'} --lan</code>
    </li>
  )
}
