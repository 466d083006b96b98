import { existsSync } from 'node:fs'

/**
 * Whether this computer may have a GPU. On Linux, device files show that (/dev/dxg under WSL);
 * other systems are assumed to have one. WebGPU itself is not asked, because on a computer without
 * a GPU that takes time and memory, and prints a warning.
 */
export const hasGpu =
  process.platform !== 'linux' || ['/dev/dri', '/dev/nvidia0', '/dev/dxg'].some(existsSync)
