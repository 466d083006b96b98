import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { parseRunConfig } from '../resolve.ts'
import { getRunBehavior } from './behavior.ts'

it('the newest versions have every behavior, and runs of version 4 have none', () => {
  expect(
    new Set(
      Object.values(
        getRunBehavior(parseRunConfig({ trainerVersion: 9, pipelineVersion: 7, drawVersion: 6 })),
      ),
    ),
  ).toEqual(new Set([true]))
  expect(
    new Set(
      Object.values(getRunBehavior({ trainerVersion: 6, drawVersion: 4, pipelineVersion: 5 })),
    ),
  ).toEqual(new Set([false]))
})

it('no code outside this folder compares a version switch', () => {
  const source = path.join(import.meta.dirname, '../../..')
  const compares = /(trainer|draw|pipeline)Version\)? *([<>]=?|[!=]==) *\d/
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' })
    .map((file) => path.join(source, file))
    .filter((file) => /(?<!\.test)\.tsx?$/.test(file) && compares.test(readFileSync(file, 'utf8')))
  expect(files.map((file) => path.dirname(file))).toContain(import.meta.dirname)
  expect(files.filter((file) => path.dirname(file) !== import.meta.dirname)).toEqual([])
})
