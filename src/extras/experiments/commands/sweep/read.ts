import path from 'node:path'
import { readNamedFiles, readRuleFile } from '../../../../cli/flags/named-files.ts'
import { readTextFile } from '../../../../cli/system/read-files.ts'
import { resolveInputPath } from '../../../../cli/system/user-paths.ts'
import { importOnnxFile } from '../../../models/commands/read-onnx.ts'
import { MAX_SWEEP_BYTES } from '../../sweep/bounded-yaml.ts'
import { readSweep, toSweepError } from '../../sweep/read-sweep.ts'
import { attachImportedModel, type SweepFile } from '../../sweep/sweep-file.ts'

/**
 * Reads a sweep from a file, with the files that it names as settings.
 * @throws ConfigError naming the places in the file, their values and what is allowed
 */
export async function readSweepFile(file: string): Promise<SweepFile> {
  const text = await readTextFile(file, MAX_SWEEP_BYTES).catch((error: unknown) => {
    throw toSweepError(file, error)
  })
  const sweep = readSweep(file, text)
  const axisEntries = [...sweep.axes, ...sweep.tune].flatMap(({ options }) => options)
  for (const entry of [...sweep.base, ...axisEntries]) {
    entry.draft = await readRuleFile(entry.draft, entry.place, path.dirname(file))
    // An entry's draft is its settings as text. Where a setting names a file, the draft gets the
    // file's content, and `written` keeps the name.
    const draft = await readNamedFiles(entry.draft, () => entry.place)
    if (draft !== entry.draft) Object.assign(entry, { draft, written: entry.draft })
  }
  return sweep.onnx
    ? attachImportedModel(
        sweep,
        await importOnnxFile(resolveInputPath(sweep.onnx.file), sweep.onnx.normalization),
      )
    : sweep
}
