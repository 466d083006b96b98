// @module-tag long

import { deflateSync, strToU8 } from 'fflate'
import { expect, it } from 'vitest'
import { parseUrl } from '../url-state.ts'
import { MAX_LESSON_CODE_LENGTH } from './code.ts'

/** The link to a lesson with this JSON text, as “Share as lesson” makes it. */
function linkOf(text: string): URL {
  const code = Buffer.from(deflateSync(strToU8(text), { level: 9 })).toString('base64url')
  expect(code.length).toBeLessThan(MAX_LESSON_CODE_LENGTH)
  return new URL(`http://localhost/#lesson=${code}`)
}

const nested = (levels: number) => `${'['.repeat(levels)}${']'.repeat(levels)}`
const trials = (count: number) => Array(count).fill('{"label":"a"}').join(',')
const step = `{"title":"a","text":["a"],"trials":[${trials(6)}]}`
const lesson = (config: string, steps = Array(20).fill(step).join(',')) =>
  `{"id":"a","title":"a","summary":"a","config":{${config}},"steps":[${steps}]}`

it.each([
  [
    'a text of eight megabytes',
    lesson(`"topology":"${'a'.repeat(8_000_000)}"`),
    /unpacks to more than 100,000 bytes/,
  ],
  [
    'a configuration nested too deeply to be written again',
    lesson(`"seed":${nested(40_000)}`),
    /at most 4000 characters/,
  ],
  ['a title that is nested very deeply', `{"title":${nested(40_000)}}`, /got \[\[\[/],
  [
    'thousands of unknown fields in all configurations',
    lesson(Array.from({ length: 3_000 }, (_, i) => `"k${i}":1`).join()),
    /at most 4000/,
  ],
  [
    'thousands of trials',
    lesson('', `{"title":"a","text":["a"],"trials":[${trials(7_000)}]}`),
    /<=6 items/,
  ],
])('refuses a short link that holds %s', (_, text, message) => {
  const { lesson, problems } = parseUrl(linkOf(text))
  expect(lesson).toBeNull()
  expect(problems.map((problem) => problem.message).join('\n')).toMatch(message)
  expect(JSON.stringify(problems).length).toBeLessThan(10_000)
})
