/*
 * Reads and writes the playground's scene (all of its settings) as a URL query. The field `show`
 * names the preset.
 */

import {
  type ConfigIssue,
  describeAllowedNames,
  quoteValue,
  readNumberInRange,
} from '../../../engine/index.ts'
import {
  createPresetScene,
  PLANE_EXTENT,
  playgroundPresets,
  playgroundSliders,
  type Scene,
  topologyLabels,
} from './scenes.ts'

const allowedValuesByField: Record<string, string[]> = {
  show: Object.keys(playgroundPresets),
  topology: Object.keys(topologyLabels),
  tracking: ['true', 'false'],
}

/** Parses one field. If the text is invalid, `value` is null and `message` explains why. */
function parseField(field: keyof Scene, text: string): { value: unknown; message?: string | null } {
  const reject = (allowed: string) => ({
    value: null,
    message: `got ${quoteValue(text)}; ${allowed}`,
  })
  if (field in allowedValuesByField) {
    if (!allowedValuesByField[field].includes(text))
      return reject(describeAllowedNames(text, allowedValuesByField[field]))
    return { value: field === 'tracking' ? text === 'true' : text }
  }
  // The minima are four points, written as x1,y1,x2,y2 and so on.
  if (field === 'minima') {
    const coordinates = text.split(',').map((part, k) => {
      const extent = k % 2 ? PLANE_EXTENT.y : PLANE_EXTENT.x
      return readNumberInRange(part, { min: -extent, max: extent }).value
    })
    return coordinates.length === 8 && !coordinates.includes(null)
      ? { value: coordinates }
      : reject(`allowed: x and y of four points, within ±${PLANE_EXTENT.x} and ±${PLANE_EXTENT.y}`)
  }
  const { min, max, step } = playgroundSliders[field as keyof typeof playgroundSliders]
  return readNumberInRange(text, { min, max, integer: step === 1 })
}

/** Parses an untrusted query. Invalid fields are reported, and keep the values of the preset. */
export function parseScene(query: URLSearchParams): { scene: Scene; problems: ConfigIssue[] } {
  const presetName = parseField('show', query.get('show') ?? '').value ?? 'tracking'
  const scene = createPresetScene(presetName as Scene['show'])
  const fields = (Object.keys(scene) as (keyof Scene)[]).filter(
    (field) => !playgroundPresets[scene.show].unusedSettings.includes(field),
  )
  const problems: ConfigIssue[] = []
  for (const [name, text] of query) {
    const field = fields.find((candidate) => candidate === name)
    const { value, message } = field
      ? parseField(field, text)
      : { value: null, message: `unknown here; allowed: ${fields.join(', ')}` }
    if (value === null) problems.push({ field: name.slice(0, 60), message: message ?? '' })
    else Object.assign(scene, { [name]: value })
  }
  return { scene, problems }
}

/** Returns a query with the preset's name and the fields that differ from the preset. */
export function toSceneQuery(scene: Scene): string {
  // With `show: null`, the preset's name always counts as changed.
  const presetValues: Record<string, unknown> = { ...createPresetScene(scene.show), show: null }
  const changedFields = Object.entries(scene).filter(
    ([name, value]) => `${value}` !== `${presetValues[name]}`,
  )
  return `?${changedFields.map(([name, value]) => `${name}=${value}`).join('&')}`
}
