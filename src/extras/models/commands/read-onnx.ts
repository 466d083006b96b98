import { readFile, realpath, stat } from 'node:fs/promises'
import path from 'node:path'
import { readGivenSettings } from '../../../cli/flags/config-flags.ts'
import {
  ConfigError,
  getErrorMessage,
  isImported,
  isOnnxFile,
  LabError,
  quoteValue,
  type RunConfig,
  readLayerGraph,
} from '../../../engine/index.ts'
import type { Imported } from '../import/index.ts'

/** The model that --model names, if that is an ONNX file. */
export async function importedBy({
  model,
  normalization,
  from,
  layers,
  config,
}: Record<string, unknown>) {
  const refusal = (field: string, message: string) => new ConfigError([{ field, message }])
  if (!isOnnxFile(model)) {
    if (normalization !== undefined)
      throw refusal('--normalization', `got ${normalization}; allowed only with --model FILE.onnx`)
    return undefined
  }
  if (from !== undefined)
    throw refusal(
      '--model',
      `got ${model}, but the file of --from has its own layers and weights; leave one of them out`,
    )
  if (layers !== undefined)
    throw refusal('--layers', `not allowed with --model ${model}, which has its own`)
  return readOnnx(model, (normalization as string | undefined) ?? (await normalizationIn(config)))
}

/** That of the imported model in the settings of --config, if they have one. */
async function normalizationIn(config: unknown): Promise<string | undefined> {
  const { model, layers } = (await readGivenSettings({ config })).given as Partial<RunConfig>
  if (!isImported({ model, layers })) return undefined
  const { normalization } = readLayerGraph(layers)
  return normalization === 'dataset' ? normalization : `${normalization.mean}/${normalization.std}`
}

/** Imports a PyTorch model. @throws LabError `model` naming the file */
export async function readOnnx(file: string, normalization?: string): Promise<Imported> {
  const { importOnnx, MAX_ONNX_BYTES } = await import('../import/index.ts')
  const bytesOf = async (place: string) => {
    const found = await stat(place)
    if (!found.isFile() || found.size > MAX_ONNX_BYTES)
      throw new Error(`allowed: a file of up to ${MAX_ONNX_BYTES} bytes`)
    return readFile(place)
  }
  const readBeside = async (name: string) => {
    try {
      const [own, other] = await Promise.all([
        realpath(file),
        realpath(path.join(path.dirname(file), name)),
      ])
      if (path.dirname(own) !== path.dirname(other))
        throw new Error('it is a link to another folder')
      return await bytesOf(other)
    } catch (error) {
      throw new LabError(
        'model',
        `has its weights in ${quoteValue(name)}, which cannot be read (${getErrorMessage(error)})`,
      )
    }
  }
  const bytes = await bytesOf(file).catch((error: unknown) => {
    throw new LabError('model', `${file} cannot be read (${getErrorMessage(error)})`)
  })
  return importOnnx(bytes, { name: path.basename(file), normalization, readBeside })
}
