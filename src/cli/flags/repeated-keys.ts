/*
 * Parses a JSON file of settings in which a key may stand twice. `JSON.parse` would silently keep
 * the last value. JSON is also YAML, whose parser keeps all pairs.
 */

import { isSeq, parseDocument, visit } from 'yaml'
import { ConfigError, parseJsonText, toStrictJson, truncateText } from '../../engine/index.ts'

/**
 * Merges the lists of a repeated key, and refuses any other key that has two different values.
 * @throws TextError if the text is no JSON, ConfigError naming the key
 */
export function parseSettingsJson(text: string): unknown {
  const settings = parseJsonText(text)
  const document = parseDocument(toStrictJson(text), { uniqueKeys: false })
  let hasMergedLists = false
  visit(document, {
    Map(_, { items }) {
      const earlierValues = new Map<string, unknown>()
      for (const { key, value } of items) {
        const earlierValue = earlierValues.get(String(key))
        earlierValues.set(String(key), value)
        if (earlierValue === undefined || String(earlierValue) === String(value)) continue
        if (!isSeq(earlierValue) || !isSeq(value))
          throw createRepeatedKeyError(String(key), [earlierValue, value])
        value.items = [...earlierValue.items, ...value.items]
        hasMergedLists = true
      }
    },
  })
  return hasMergedLists ? document.toJS() : settings
}

const createRepeatedKeyError = (key: string, values: readonly unknown[]) =>
  new ConfigError([
    {
      field: truncateText(key),
      message: `is given twice, as ${values.map((value) => truncateText(String(value))).join(' and as ')}; allowed: one value`,
    },
  ])
