import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { expect, it } from 'vitest'
import { projectFolder } from '../system/paths.ts'

it.skipIf(!existsSync(path.join(projectFolder, 'node_modules/webgpu')))(
  'a process ends without an abort while one of its threads is inside Dawn',
  { tags: 'long' },
  () => {
    const program = path.join(import.meta.dirname, 'busy-dawn.fixture.ts')
    const env = { ...process.env, DAWNNODE_BACKEND: 'null' }
    expect(spawnSync(process.execPath, ['--import', 'tsx', program], { env }).status).toBe(0)
  },
)
