import { MAX_SWEEP_BYTES, noSweep, readSweep, type SweepFile } from '../../sweep/index.ts'
import { withNamedFiles } from '../flags/named-files.ts'
import { readOnnx, readTextFile } from '../system/read-files.ts'
import { meantInput } from '../system/user-paths.ts'

/** Reads a sweep from a file, with the files that it names as settings. @throws ConfigError naming the places in the file, their values and what is allowed */
export async function readSweepFile(file: string): Promise<SweepFile> {
  const text = await readTextFile(file, MAX_SWEEP_BYTES).catch((error: unknown) => {
    throw noSweep(file, error)
  })
  const sweep = readSweep(file, text)
  for (const entry of [...sweep.base, ...[...sweep.axes, ...sweep.tune].flatMap(({ options }) => options)]) {
    const draft = await withNamedFiles(entry.draft, () => entry.place)
    if (draft !== entry.draft) Object.assign(entry, { draft, written: entry.draft })
  }
  if (!sweep.onnx) return sweep
  const imported = await readOnnx(meantInput(sweep.onnx.file), sweep.onnx.normalization)
  return { ...sweep, imported, base: [{ place: sweep.onnx.place, draft: imported.settings }, ...sweep.base] }
}
