import { execFile } from 'node:child_process'
import { chmod, cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { projectFolder } from '../../setup/index.mjs'

/** Root may write everywhere, so then the tests run as nobody. */
const somebodyElse = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}
let folder
let project
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  project = path.join(folder, 'project')
  for (const name of ['setup', 'node_modules/env-paths', 'node_modules/is-safe-filename'])
    await cp(path.join(projectFolder, name), path.join(project, name), { recursive: true })
  const lock = {
    packages: {
      '': { devDependencies: { missing: '1' } },
      'node_modules/missing': { version: '1.0.0' },
    },
  }
  await writeFile(path.join(project, 'package-lock.json'), JSON.stringify(lock), { mode: 0o444 })
  await mkdir(path.join(project, 'public/datasets/cifar10'), { recursive: true })
  await mkdir(path.join(folder, 'home'))
  await chmod(path.join(folder, 'home'), 0o777)
  for (const place of ['project/public/datasets', 'project/node_modules', 'project', ''])
    await chmod(path.join(folder, place), 0o555)
})
afterAll(async () => {
  for (const place of ['', 'project', 'project/node_modules', 'project/public/datasets'])
    await chmod(path.join(folder, place), 0o755)
  await rm(folder, { recursive: true })
})

/** Runs a script in `setup` of a checkout that this user cannot write. */
const run = (script) =>
  promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script], {
    cwd: path.join(project, 'setup'),
    env: { ...process.env, HOME: path.join(folder, 'home'), XDG_DATA_HOME: '' },
    ...somebodyElse,
  })

it.skipIf(process.platform === 'win32')(
  'takes a folder of the user’s own if the checkout cannot be written, and finds there what is ready',
  async () => {
    const { stdout } = await run(`
    import { existsSync } from 'node:fs'
    import { placeFor, prepareOwnFolder } from './places.mjs'
    console.log(JSON.stringify([prepareOwnFolder(), prepareOwnFolder(), placeFor('dist'), existsSync(placeFor('public/datasets') + '/cifar10')]))`)
    const [own, again, dist, hasCifar] = JSON.parse(stdout)
    expect(own.startsWith(path.join(folder, 'home'))).toBe(true)
    expect([again, dist, hasCifar]).toEqual([null, path.join(own, 'dist'), true])
  },
)

it.skipIf(process.platform === 'win32')(
  'finds out by trying whether this user may write, as Windows needs it, and leaves nothing behind',
  async () => {
    const { stdout } = await run(`
    import { tryToWrite } from './project.mjs'
    import { readdirSync, writeFileSync } from 'node:fs'
    const codeOf = (place) => { try { tryToWrite(place); return null } catch ({ code }) { return code } }
    const home = process.env.HOME
    writeFileSync(home + '/file', 'text')
    console.log(JSON.stringify([codeOf('..'), codeOf('../package-lock.json'), codeOf(home), codeOf(home + '/file'), readdirSync(home).filter((name) => name.startsWith('.tabswarm-'))]))`)
    expect(JSON.parse(stdout)).toEqual(['EACCES', 'EACCES', null, null, []])
  },
)

it.skipIf(process.platform === 'win32')(
  'says whose the checkout is, and what to do, if packages are missing there',
  async () => {
    await expect(
      run(`import { runScript, setUp } from './index.mjs'; await runScript(() => setUp())`),
    ).rejects.toThrow(
      /Packages must be installed, but .*node_modules (belongs to \w+|is protected from changes)\. (Work in a copy|To make it yours)/,
    )
  },
)
