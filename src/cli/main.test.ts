import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, it } from 'vitest'
import { refuseMangledFlags } from './program.ts'
import { labScript } from './system/paths.ts'

it.each([
  ['—workers', '—workers: begins with the dash “—”, which programs do not read; write --workers'],
  ['–-dry-run', 'write --dry-run'],
  ['−h', 'write -h'],
  [
    '--workers\u00a02',
    '--workers: is followed by a space that was copied from a page; type this space again',
  ],
])('names the wrong character in %s, copied from Word or a page', (arg, message) => {
  expect(() => refuseMangledFlags(['simulate', '--learning-rate', '–5', '-h', arg])).toThrow(
    message,
  )
})

it('exits at once when its output pipe is closed, as after `2>&1 | head -1`', {
  tags: 'long',
}, async () => {
  const flags =
    '--workers 1 --steps 100000 --train-images 10 --test-images 10 --batch-size 1 --threads 1'
  const lab = spawn(
    process.execPath,
    [labScript, 'simulate', ...flags.split(' '), '--out', tmpdir()],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  )
  try {
    await once(lab.stderr, 'data')
    lab.stderr.destroy()
    expect(await once(lab, 'close')).toEqual([141, null])
  } finally {
    lab.kill('SIGKILL')
  }
})

it.runIf(existsSync('/dev/full'))(
  'fails with one sentence if its output goes to a full disk',
  () => {
    const fullDisk = openSync('/dev/full', 'w')
    const { status, stderr } = spawnSync(process.execPath, [labScript, 'completion', 'bash'], {
      stdio: ['ignore', fullDisk, 'pipe'],
      encoding: 'utf8',
    })
    closeSync(fullDisk)
    expect(stderr).toMatch(
      /lab: the standard output cannot be written, because the disk is full.*\n$/,
    )
    expect(status).toBe(1)
  },
)

it('refuses in a dry run what cannot fit into memory', { tags: 'long' }, () => {
  const flags = '--workers 128 --model cnn-leaf --algorithm gt-dsum --topology complete --threads 2'
  const { status, stderr } = spawnSync(
    process.execPath,
    [labScript, 'simulate', ...flags.split(' '), '--dry-run'],
    { encoding: 'utf8' },
  )
  expect(stderr).toContain('WebAssembly has at most')
  expect(status).not.toBe(0)
})
