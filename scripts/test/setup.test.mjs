import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { listUsualPlaces } from '../../setup/chromium.mjs'
import { inProject, readTextOrNull, remove, renameWithRetries } from '../../setup/files.mjs'
import { checkNode } from '../../setup/index.mjs'
import { isAlive, withLock } from '../../setup/lock.mjs'
import { planInstallation } from '../../setup/packages.mjs'
import { runProgram, runStep } from '../../setup/steps.mjs'

let folder
beforeEach(async () => {
  folder = await fs.mkdtemp(path.join(tmpdir(), 'tabswarm-'))
})
afterEach(async () => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  await remove(folder)
})

it('needs Node 26 or newer', () => {
  for (const version of ['26.0.0', '100.1.0']) expect(() => checkNode(version)).not.toThrow()
  for (const version of ['20.19.0', '25.9.0'])
    expect(() => checkNode(version)).toThrow(`${version}; allowed: 26 or newer`)
})

describe('packages', () => {
  const lock = readFileSync(inProject('package-lock.json'), 'utf8')
  /** Pretends that all locked packages are installed, except those that match. */
  function installAllBut(missing, changed = {}) {
    const entries = Object.entries(JSON.parse(lock).packages).filter(
      ([name]) => !missing.test(name),
    )
    for (const [name] of entries) mkdirSync(path.join(folder, name), { recursive: true })
    const packages = { ...Object.fromEntries(entries), ...changed }
    writeFileSync(
      path.join(folder, 'node_modules/.package-lock.json'),
      JSON.stringify({ packages }),
    )
  }
  const plan = (...toolsets) => planInstallation(toolsets, folder)?.join(' ')
  beforeEach(() => writeFileSync(path.join(folder, 'package-lock.json'), lock))

  it('come without toolsets at the first start, and a toolset is added on first use', () => {
    expect(plan()).toBe('ci --workspaces=false')
    installAllBut(/vitest|vitepress/)
    expect(plan('webgpu')).toBeUndefined()
    expect(plan('webgpu', 'manual')).toBe(
      'install --no-save --include-workspace-root --workspace=toolsets/manual',
    )
  })

  it('are installed again after an update, with the toolsets that were there', () => {
    installAllBut(/vitest|vitepress/, { 'node_modules/react': { version: '1.0.0' } })
    expect(plan()).toBe('ci --include-workspace-root --workspace=toolsets/webgpu')
  })

  it('are installed again if npm has skipped the bundler’s binary', () => {
    installAllBut(/@rolldown\/binding/)
    expect(plan()).toMatch(/^ci /)
  })

  it('are installed without the variable that a nested npm refuses', async () => {
    vi.stubEnv('npm_config_allow_scripts', 'esbuild')
    const program = 'process.exit(process.env.npm_config_allow_scripts ? 1 : 0)'
    await expect(
      runProgram(process.execPath, ['--eval', program], 'It is set.'),
    ).resolves.toBeUndefined()
  })
})

it('a nested npm writes into its own folder, whatever the outer `npm pack` was told', async () => {
  vi.stubEnv('npm_config_pack_destination', path.join(folder, 'outer'))
  vi.stubEnv('npm_config_dry_run', 'true')
  writeFileSync(path.join(folder, 'package.json'), '{ "name": "texts", "version": "1.0.0" }')
  await runProgram('npm', ['pack'], 'It could not be packed.', { cwd: folder })
  expect(await fs.readdir(folder)).toContain('texts-1.0.0.tgz')
})

it('builds without the NODE_ENV of the shell', async () => {
  vi.stubEnv('NODE_ENV', 'development')
  const program = 'process.exitCode = Number("NODE_ENV" in process.env)'
  await expect(runProgram(process.execPath, ['-e', program], 'It is set.')).resolves.toBeUndefined()
})

it.skipIf(process.platform === 'win32')('Ctrl-C ends an installer that ignores it', async () => {
  const pidFile = path.join(folder, 'pid')
  const installer = `process.on('SIGINT', () => {}); fs.writeFileSync(${JSON.stringify(pidFile)}, String(process.pid)); setTimeout(() => {}, 600_000)`
  const program = `import('./setup/steps.mjs').then(({ runProgram }) => runProgram(process.execPath, ['-e', process.argv[1]], ''))`
  const setUp = spawn(process.execPath, ['-e', program, installer], { cwd: inProject() })
  const readPid = () => Number(readTextOrNull(pidFile))
  await expect.poll(readPid).toBeGreaterThan(0)
  setUp.kill('SIGINT')
  expect(await once(setUp, 'exit')).toEqual([null, 'SIGINT'])
  await expect.poll(() => isRunning(readPid())).toBe(false)
})

/** In a container without an init process, an orphan that has ended stays as a zombie. */
const isRunning = (pid) => isAlive(pid) && !/\) Z /.test(readTextOrNull(`/proc/${pid}/stat`) ?? '')

it.each(['win32', 'darwin', 'linux'])('looks for Edge on %s, after Chrome', (platform) => {
  const places = listUsualPlaces({ platform, env: { PROGRAMFILES: 'C:/Program Files' } })
  expect(places[0]).toMatch(/chrom/i)
  expect(places.at(-1)).toMatch(/edge/i)
})

it('says every five seconds that a step is still working', async () => {
  vi.useFakeTimers()
  const lines = []
  await runStep(
    'building',
    (line) => lines.push(line),
    () => vi.advanceTimersByTimeAsync(11_000),
  )
  vi.advanceTimersByTime(60_000)
  expect(lines).toEqual(['building', 'still building, 5 s', 'still building, 10 s'])
})

it('renames on Windows when the virus scanner has let go', async () => {
  const rename = (platform) =>
    renameWithRetries(path.join(folder, 'a'), path.join(folder, 'b'), { platform })
  const busy = Object.assign(new Error('busy'), { code: 'EPERM' })
  mkdirSync(path.join(folder, 'a'))
  vi.spyOn(fs, 'rename')
    .mockRejectedValueOnce(busy)
    .mockRejectedValueOnce(busy)
    .mockRejectedValueOnce(busy)
  await expect(rename('linux')).rejects.toBe(busy)
  await rename('win32')
  expect(await fs.readdir(folder)).toEqual(['b'])
  await expect(rename('win32')).rejects.toThrow('ENOENT')
})

describe('a lock', () => {
  const lockFile = () => path.join(folder, 'download.lock')

  it('does not expire while its holder lives', { tags: 'long' }, async () => {
    const order = []
    let waits = 0
    const hold = async () => {
      await expect.poll(() => waits > 40 || order.length > 0).toBe(true)
      order.push('first')
    }
    const first = withLock(lockFile(), hold, { tickMs: 20 })
    await withLock(lockFile(), async () => order.push('second'), {
      tickMs: 20,
      onWait: () => waits++,
    })
    await first
    expect(order).toEqual(['first', 'second'])
    expect(await fs.readdir(folder)).toEqual([])
  })

  it.each([
    ['at once if its process has ended', 999_999_999, 0],
    ['after a while if another process now has its id', process.pid, 30],
  ])('is taken over %s', async (_, pid, waits) => {
    writeFileSync(lockFile(), `${pid} ${hostname()} killed`)
    const onWait = vi.fn()
    expect(await withLock(lockFile(), async () => 'done', { tickMs: 1, onWait })).toBe('done')
    expect(onWait).toHaveBeenCalledTimes(waits)
  })

  it('goes to one at a time when several waiters find it stale', async () => {
    writeFileSync(lockFile(), `999999999 ${hostname()} killed`)
    const holders = []
    let holderCount = 0
    const hold = async () => {
      holders.push(++holderCount)
      await new Promise((resolve) => setTimeout(resolve, 5))
      holderCount--
    }
    const options = { tickMs: 1, expiryTicks: 1e9 }
    await Promise.all([1, 2, 3, 4].map(() => withLock(lockFile(), hold, options)))
    expect(holders).toEqual([1, 1, 1, 1])
    expect(await fs.readdir(folder)).toEqual([])
  })

  it('is taken over even if a waiter was killed while it removed the lock', async () => {
    writeFileSync(lockFile(), `999999999 ${hostname()} killed`)
    writeFileSync(`${lockFile()}.stale`, '')
    expect(await withLock(lockFile(), async () => 'done', { tickMs: 1 })).toBe('done')
  })
})
