// This file only forwards, so that a path of an earlier release keeps working.
export * from '../setup/places.mjs'
