// While the package `webgpu` waits for a driver, it polls with `setImmediate` and takes a whole
// core, which a software driver needs itself.
import { setImmediate, setTimeout } from 'node:timers'

const isNative = (callback) => callback.name === '' && String(callback).includes('[native code]')

globalThis.setImmediate = (callback, ...args) =>
  isNative(callback) ? setTimeout(callback, 1, ...args) : setImmediate(callback, ...args)
