import {
  type ModelName,
  type NumberRange,
  quoteValue,
  readNumberInRange,
} from '../../../engine/index.ts'
import type { MeasureRequest } from './jobs.ts'

const DEFAULT_REQUEST: MeasureRequest = {
  models: ['cnn', 'resnet20-gn', 'vit'],
  batch: 32,
  seconds: 3,
}
const ranges: Record<'batch' | 'seconds', NumberRange> = {
  batch: { integer: true, min: 1, max: 1_024 },
  seconds: { above: 0, max: 600 },
}

/**
 * Reads what to measure from the page's URL query, such as `?models=cnn,vit&batch=128&seconds=5`.
 * Invalid values are ignored and reported in `problems`.
 */
export function parseMeasureRequest(
  query: URLSearchParams,
  allowedModels: readonly ModelName[],
): { request: MeasureRequest; problems: string[] } {
  const request = { ...DEFAULT_REQUEST }
  const problems: string[] = []
  for (const name of ['batch', 'seconds'] as const) {
    const text = query.get(name)
    if (text === null) continue
    const { value, message } = readNumberInRange(text, ranges[name])
    if (value !== null) request[name] = value
    else problems.push(`${name}: ${message}`)
  }
  const models = query.get('models')?.split(',')
  const validModels = models?.filter((name): name is ModelName =>
    allowedModels.some((model) => model === name),
  )
  if (validModels && validModels.length > 0) request.models = validModels
  for (const name of models ?? []) {
    if (!allowedModels.some((model) => model === name))
      problems.push(`models: got ${quoteValue(name)}; allowed: ${allowedModels.join(', ')}`)
  }
  return { request, problems }
}
