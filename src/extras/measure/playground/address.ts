import {
  type ConfigIssue,
  describeAllowedNames,
  quoteValue,
  readNumberInRange,
} from '../../../engine/index.ts'
import { EXTENT, presets, type Scene, sceneOf, sliders, topologies } from './scenes.ts'

const choices: Record<string, string[]> = {
  show: Object.keys(presets),
  topology: Object.keys(topologies),
  tracking: ['true', 'false'],
}

function read(field: keyof Scene, text: string): { value: unknown; said?: string | null } {
  const refused = (allowed: string) => ({
    value: null,
    said: `got ${quoteValue(text)}; ${allowed}`,
  })
  if (field in choices)
    return choices[field].includes(text)
      ? { value: field === 'tracking' ? text === 'true' : text }
      : refused(describeAllowedNames(text, choices[field]))
  if (field === 'minima') {
    const value = text
      .split(',')
      .map(
        (part, k) =>
          readNumberInRange(
            part,
            k % 2 ? { min: -EXTENT.y, max: EXTENT.y } : { min: -EXTENT.x, max: EXTENT.x },
          ).value,
      )
    return value.length === 8 && !value.includes(null)
      ? { value }
      : refused(`allowed: x and y of four points, within ±${EXTENT.x} and ±${EXTENT.y}`)
  }
  const { min, max, step } = sliders[field as keyof typeof sliders]
  return readNumberInRange(text, { min, max, integer: step === 1 })
}

/** Reads an address, which anybody may have written. Wrong fields keep the values of the preset. */
export function parseScene(query: URLSearchParams): { scene: Scene; problems: ConfigIssue[] } {
  const scene = sceneOf(
    (read('show', query.get('show') ?? '').value ?? 'tracking') as Scene['show'],
  )
  const fields = (Object.keys(scene) as (keyof Scene)[]).filter(
    (field) => !presets[scene.show].lacks.includes(field),
  )
  const problems: ConfigIssue[] = []
  for (const [name, text] of query) {
    const field = fields.find((known) => known === name)
    const { value, said } = field
      ? read(field, text)
      : { value: null, said: `unknown here; allowed: ${fields.join(', ')}` }
    if (value === null) problems.push({ field: name.slice(0, 60), message: said ?? '' })
    else Object.assign(scene, { [name]: value })
  }
  return { scene, problems }
}

/** A query with the preset, and what differs from it. */
export function writeScene(scene: Scene): string {
  const initial: Record<string, unknown> = { ...sceneOf(scene.show), show: null }
  return `?${Object.entries(scene)
    .flatMap(([name, value]) => (`${value}` === `${initial[name]}` ? [] : `${name}=${value}`))
    .join('&')}`
}
