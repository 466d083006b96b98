import { MAX_SWEEP_BYTES, noSweep, readSweep, type SweepFile } from '../../sweep/index.ts'
import { readTextFile } from '../system/read-files.ts'

/** Reads a sweep from a file. @throws ConfigError naming the places in the file, their values and what is allowed */
export async function readSweepFile(file: string): Promise<SweepFile> {
  const text = await readTextFile(file, MAX_SWEEP_BYTES).catch((error: unknown) => {
    throw noSweep(file, error)
  })
  return readSweep(file, text)
}
