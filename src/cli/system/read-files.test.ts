import { appendFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { zipSync } from 'fflate'
import { expect, it } from 'vitest'
import { unpackZip } from '../../engine/index.ts'
import { openRangeReader } from './read-files.ts'

// On Windows, the hole would be written as 4 GiB of zeros.
it.skipIf(process.platform === 'win32')('reads a sparse archive beyond 4 GiB', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-pieces-'))
  try {
    const file = path.join(folder, 'large.zip')
    writeFileSync(file, '')
    truncateSync(file, 2 ** 32 + 7)
    appendFileSync(file, zipSync({ 'cat/1.png': Uint8Array.of(1, 2, 3) }))
    const found: [string, number[]][] = []
    for await (const entry of unpackZip(file, await openRangeReader(file)))
      found.push([entry.path, [...(await entry.read())]])
    expect(found).toEqual([['cat/1.png', [1, 2, 3]]])
  } finally {
    rmSync(folder, { recursive: true })
  }
})
