import { expect, it } from 'vitest'
import { getFieldFlag, listShownFields } from '../../../library/index.ts'
import { getFieldLabel } from '../../base/texts/labels.ts'
import { findFields } from './find-fields.ts'

const fields = listShownFields({}, true)
const found = (search: string) => findFields(fields, search).map(({ path }) => path)

it('finds every setting by its label and by its flag', () => {
  for (const field of fields)
    for (const search of [getFieldLabel(field.path), getFieldFlag(field)])
      expect(found(search)).toContain(field.path)
})

it.each([
  ['LR', 'learningRate'],
  ['momentum', 'algorithm.beta'],
  ['weight_decay', 'weightDecay'],
  ['cosine', 'schedule'],
  ['quantization', 'valueBits'],
])('finds “%s”', (search, path) => {
  expect(found(search)).toContain(path)
  expect(found(search).length).toBeLessThan(5)
})
