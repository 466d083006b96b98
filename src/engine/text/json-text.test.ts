import { expect, it } from 'vitest'
import { parseJsonText } from './json-text.ts'

it('reads JSON as editors allow it', () => {
  const text =
    '// of Monday\n{\n  "alpha": 0.5, /* was 1,\n */ "url": "http://a,]/*b*/", "list": [1, 2,], // ,]\n}\n'
  expect(parseJsonText(text)).toEqual({ alpha: 0.5, url: 'http://a,]/*b*/', list: [1, 2] })
})

it.each([
  ['', 'is empty'],
  ['{"learningRate": 0,005}', 'is no JSON: write 0.005 instead of 0,005'],
  ['{\n  "alpha": 1,\n  beta: 2\n}', 'is no JSON: line 3: Expected double-quoted property name'],
  ['alpha: 1', 'is no JSON: Unexpected token'],
])('says what is wrong with %j', (text, message) => {
  expect(() => parseJsonText(text)).toThrow(message)
})

it('counts the lines of comments in the place of a JSON error', () => {
  expect(() => parseJsonText('{\n/* a\nb\nc */\n"a": 1\n"b": 2}')).toThrow('line 6:')
})
