/*
 * Explains why a tab does not train on the GPU, and how to enable WebGPU in the user's browser.
 */

import type { BackendChoice } from '../../engine/index.ts'

/** What decides whether a page has WebGPU. */
export interface GpuFacts {
  /** what this tab computes with */
  backend: Pick<BackendChoice, 'name' | 'adapter' | 'hardware'>
  /** this page may use WebGPU, because it came by https or from localhost */
  isSecureContext: boolean
  /** this browser has WebGPU (`navigator.gpu`) */
  hasWebGpu: boolean
  userAgent: string
  maxTouchPoints?: number
}

/** Why a tab does not use the GPU, and what the user can switch on, one sentence each. */
export interface GpuAdvice {
  reason: string
  steps: string[]
  /** opening the same lab by https would help */
  needsHttps: boolean
}

/** Says why a tab does not train on the GPU and what may help. Null if there is a GPU. */
export function getWebGpuAdvice({
  backend,
  isSecureContext,
  hasWebGpu,
  userAgent,
  maxTouchPoints,
}: GpuFacts): GpuAdvice | null {
  const { hardware: hasHardwareGpu } = backend
  if (hasHardwareGpu) return null
  if (!isSecureContext)
    return {
      reason:
        'This page came by plain http, and browsers give WebGPU only to https pages and localhost.',
      // iPhones and iPads reject the server's self-signed certificate for signaling, so over https
      // they would not find the other tabs.
      steps: isAppleMobile({ userAgent, maxTouchPoints })
        ? [
            'An iPhone or iPad needs an https address with a certificate that it trusts; it does not trust the one that the lab makes itself.',
          ]
        : [],
      needsHttps: !isAppleMobile({ userAgent, maxTouchPoints }),
    }
  if (!hasWebGpu)
    return {
      reason: 'This browser offers this page no WebGPU.',
      steps: listStepsToEnableWebGpu(userAgent),
      needsHttps: false,
    }
  const reason = backend.adapter
    ? `This browser offers WebGPU in software only (${backend.adapter.replace(/ \(software\)$/, '')}), which is slower than the CPU engine.`
    : 'This browser has WebGPU, but found no graphics adapter for it.'
  return { reason, steps: listStepsToGetAdapter(userAgent), needsHttps: false }
}

function listStepsToEnableWebGpu(userAgent: string): string[] {
  if (isFirefox(userAgent))
    return [
      'Update Firefox: 141 and later have WebGPU on Windows, 145 and later on Macs with Apple chips.',
      'Elsewhere: about:config, dom.webgpu.enabled.',
    ]
  if (isSafari(userAgent))
    return [
      'Update to Safari 26 (macOS 26, iOS 26), where WebGPU is on.',
      'Before that: Feature Flags, WebGPU (on a Mac in the Develop menu, on iOS in Settings, Apps, Safari, Advanced).',
    ]
  if (isLinux(userAgent))
    return [
      'Update Chrome or Edge; on Linux switch on chrome://flags/#enable-unsafe-webgpu and #enable-vulkan, then restart it.',
    ]
  return ['Update this browser: Chrome and Edge have WebGPU since 113, on Android since 121.']
}

function listStepsToGetAdapter(userAgent: string): string[] {
  if (isFirefox(userAgent))
    return [
      'Settings, Performance: use hardware acceleration. about:support, under Graphics, says what is missing.',
    ]
  if (isSafari(userAgent))
    return ['Switch off Lockdown Mode for this site, and restart the browser.']
  const steps = [
    'Settings, System: use graphics acceleration when available. chrome://gpu says what is missing.',
  ]
  return isLinux(userAgent)
    ? [
        ...steps,
        'On Linux also chrome://flags/#enable-unsafe-webgpu and #enable-vulkan, with a Vulkan driver.',
      ]
    : steps
}

const isFirefox = (userAgent: string) =>
  /Firefox\/|FxiOS\//.test(userAgent) && !isAppleMobile({ userAgent })
/** All browsers on iPhones and iPads are Safari underneath. */
const isSafari = (userAgent: string) =>
  isAppleMobile({ userAgent }) ||
  (/Safari\//.test(userAgent) && !/Chrom(e|ium)\/|Edg\/|Android/.test(userAgent))
/** iPads identify as Macs, but Macs have no touch screen. */
export const isAppleMobile = ({
  userAgent,
  maxTouchPoints = 0,
}: {
  userAgent: string
  maxTouchPoints?: number
}) => /iPhone|iPad|iPod/.test(userAgent) || (/Macintosh/.test(userAgent) && maxTouchPoints > 1)
const isLinux = (userAgent: string) =>
  /Linux|X11/.test(userAgent) && !/Android|CrOS/.test(userAgent)
