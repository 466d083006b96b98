import { expect, it } from 'vitest'
import { groupIntoWords } from './generated-words.ts'

async function* characters(text: string) {
  yield* text
}

async function wordsOf(
  text: string,
  most = 100,
  stopping = new AbortController(),
): Promise<string[]> {
  const words: string[] = []
  for await (const word of groupIntoWords(characters(text), most, stopping.signal)) {
    words.push(word)
    if (word === 'stop ') stopping.abort()
  }
  return words
}

it('passes on words as soon as they are complete, and long ones in pieces', async () => {
  expect(await wordsOf('We, the people ')).toEqual(['We, ', 'the ', 'people '])
  expect(await wordsOf(`${'a'.repeat(25)} `)).toEqual(['a'.repeat(20), 'aaaaa '])
  expect(await wordsOf('We, the people', 9)).toEqual(['We, ', 'the ', 'p'])
  expect(await wordsOf('Do not stop now or ever ')).toEqual(['Do ', 'not ', 'stop '])
})
