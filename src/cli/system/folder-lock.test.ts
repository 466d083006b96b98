import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { tryLockFolder } from './folder-lock.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-lock-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it('has one holder at a time, and leaves no file', () => {
  const release = tryLockFolder(folder)
  expect(tryLockFolder(folder)).toBeNull()
  release?.()
  const releaseNext = tryLockFolder(folder)
  release?.()
  expect(tryLockFolder(folder)).toBeNull()
  releaseNext?.()
  expect(readdirSync(folder)).toEqual([])
})

it.skipIf(process.platform === 'win32')(
  'stays with a suspended process, and ends with a killed one',
  { tags: 'long' },
  async () => {
    const program = `
      const { tryLockFolder } = await import(${JSON.stringify(import.meta.resolve('./folder-lock.ts'))})
      globalThis.release = tryLockFolder(${JSON.stringify(folder)})
      console.log('locked')
      setInterval(() => {}, 1_000)`
    const holder = spawn(process.execPath, [
      '--import',
      'tsx',
      '--input-type=module',
      '-e',
      program,
    ])
    try {
      await once(holder.stdout, 'data')
      holder.kill('SIGSTOP')
      expect(tryLockFolder(folder)).toBeNull()
    } finally {
      holder.kill('SIGKILL')
    }
    await once(holder, 'exit')
    const release = tryLockFolder(folder)
    expect(release).not.toBeNull()
    release?.()
  },
)
