/*
 * Handles `--model FILE.onnx` on the command line: reads the file and its external data from disk.
 */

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
import type { OnnxImport } from '../import/index.ts'

/** Imports the model that --model names. Returns undefined if that is no ONNX file. */
export async function importModelFromFlags({
  model,
  normalization,
  from: fromFlag,
  layers,
  config: configFlag,
}: Record<string, unknown>) {
  const createFlagError = (field: string, message: string) => new ConfigError([{ field, message }])
  if (!isOnnxFile(model)) {
    if (normalization !== undefined)
      throw createFlagError(
        '--normalization',
        `got ${normalization}; allowed only with --model FILE.onnx`,
      )
    return undefined
  }
  if (fromFlag !== undefined)
    throw createFlagError(
      '--model',
      `got ${model}, but the file of --from has its own layers and weights; leave one of them out`,
    )
  if (layers !== undefined)
    throw createFlagError('--layers', `not allowed with --model ${model}, which has its own`)
  return importOnnxFile(
    model,
    (normalization as string | undefined) ?? (await readConfiguredNormalization(configFlag)),
  )
}

/**
 * Returns the normalization of the imported model in the settings of --config, if they have one.
 */
async function readConfiguredNormalization(configFlag: unknown): Promise<string | undefined> {
  const { model, layers } = (await readGivenSettings({ config: configFlag }))
    .given as Partial<RunConfig>
  if (!isImported({ model, layers })) return undefined
  const { normalization } = readLayerGraph(layers)
  return normalization === 'dataset' ? normalization : `${normalization.mean}/${normalization.std}`
}

/**
 * Imports a PyTorch model.
 * @throws LabError `model` naming the file
 */
export async function importOnnxFile(file: string, normalization?: string): Promise<OnnxImport> {
  const { importOnnx, MAX_ONNX_BYTES } = await import('../import/index.ts')
  const readLimitedFile = async (filePath: string) => {
    const stats = await stat(filePath)
    if (!stats.isFile() || stats.size > MAX_ONNX_BYTES)
      throw new Error(`allowed: a file of up to ${MAX_ONNX_BYTES} bytes`)
    return readFile(filePath)
  }
  const readExternalFile = async (externalName: string) => {
    try {
      const [modelPath, externalPath] = await Promise.all([
        realpath(file),
        realpath(path.join(path.dirname(file), externalName)),
      ])
      if (path.dirname(modelPath) !== path.dirname(externalPath))
        throw new Error('it is a link to another folder')
      return await readLimitedFile(externalPath)
    } catch (error) {
      throw new LabError(
        'model',
        `has its weights in ${quoteValue(externalName)}, which cannot be read (${getErrorMessage(error)})`,
      )
    }
  }
  const bytes = await readLimitedFile(file).catch((error: unknown) => {
    throw new LabError('model', `${file} cannot be read (${getErrorMessage(error)})`)
  })
  return importOnnx(bytes, { name: path.basename(file), normalization, readExternalFile })
}
