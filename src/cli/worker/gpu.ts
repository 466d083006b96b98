import { existsSync } from 'node:fs'

/**
 * Whether there may be a GPU. On Linux these files show it, /dev/dxg being that of WSL. Asking
 * WebGPU on a computer without one would take time and memory, and print a warning.
 */
export const hasGpu =
  process.platform !== 'linux' || ['/dev/dri', '/dev/nvidia0', '/dev/dxg'].some(existsSync)
