import {
  type ModelName,
  type NumberRange,
  quoteValue,
  readNumberInRange,
} from '../../../engine/index.ts'
import type { MeasureRequest } from './jobs.ts'

const usual: MeasureRequest = { models: ['cnn', 'resnet20-gn', 'vit'], batch: 32, seconds: 3 }
const limits: Record<'batch' | 'seconds', NumberRange> = {
  batch: { integer: true, min: 1, max: 1_024 },
  seconds: { above: 0, max: 600 },
}

/**
 * What to measure, from the page's address: `?models=cnn,vit&batch=128&seconds=5`. What is wrong
 * with it is left out and reported.
 */
export function requestOf(
  address: URLSearchParams,
  allowed: readonly ModelName[],
): { request: MeasureRequest; problems: string[] } {
  const request = { ...usual }
  const problems: string[] = []
  for (const name of ['batch', 'seconds'] as const) {
    const text = address.get(name)
    if (text === null) continue
    const { value, message: said } = readNumberInRange(text, limits[name])
    if (value !== null) request[name] = value
    else problems.push(`${name}: ${said}`)
  }
  const models = address.get('models')?.split(',')
  const known = models?.filter((name): name is ModelName => allowed.some((model) => model === name))
  if (known && known.length > 0) request.models = known
  for (const name of models ?? []) {
    if (!allowed.some((model) => model === name))
      problems.push(`models: got ${quoteValue(name)}; allowed: ${allowed.join(', ')}`)
  }
  return { request, problems }
}
