import { execFile } from 'node:child_process'
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { Command } from 'commander'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { placeFor } from '../../../setup/places.mjs'
import { labScript, projectFolder, quoteShellWord } from './paths.ts'
import { addPathResolution } from './user-paths.ts'

const run = promisify(execFile)
let folder: string
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), "tabswarm's #1 "))
})
afterAll(() => rm(folder, { recursive: true }))

/** The options and arguments that a command gets from a command line. */
function parsed(...line: string[]): unknown[] {
  let result: unknown[] = []
  const command = new Command()
    .exitOverride()
    .configureOutput({ writeErr: () => {} })
    .argument('<files...>')
    .option('--out <folder>')
    .option('--dataset <name>')
    .option('--name <name>')
    .action((...all) => {
      result = all.slice(0, 2)
    })
  addPathResolution(new Command().addCommand(command.name('do'))).parse(['do', ...line], {
    from: 'user',
  })
  return result
}

it('reads ~ as the home folder at the start of every path, and nowhere else', () => {
  const home = (name: string) => path.join(homedir(), name)
  expect(
    parsed('~', '~/a b', 'a~/~', '~c', '--out=~/x', '--dataset', 'folder:~/pets', '--name', '~/x'),
  ).toEqual([
    [homedir(), home('a b'), 'a~/~', '~c'],
    { out: home('x'), dataset: `folder:${home('pets')}`, name: '~/x' },
  ])
  expect(parsed('a', '--dataset', 'texts:~/letters')).toEqual([
    ['a'],
    { dataset: `texts:${home('letters')}` },
  ])
  expect(parsed('a', '--dataset', 'cifar10')).toEqual([['a'], { dataset: 'cifar10' }])
})

it('finds the files that a pattern means, which Windows leaves to programs', async () => {
  const photos = path.join(folder, 'photos (1) [new]')
  await mkdir(photos)
  for (const name of ['10.png', '2.png', 'a [b].png', 'notes.txt'])
    await writeFile(path.join(photos, name), '')
  const [files] = parsed(path.join(photos, '*.png'), path.join(photos, 'n?tes.txt')) as [string[]]
  expect(files.map((file) => path.basename(file))).toEqual([
    '2.png',
    '10.png',
    'a [b].png',
    'notes.txt',
  ])
  expect(() => parsed(path.join(photos, '*.gif'))).toThrow('has such a name')
})

/** Windows forbids `?` and `"` in names, and has no `sh`. */
const itOnUnix = it.skipIf(process.platform === 'win32')

itOnUnix('takes a file whose name looks like a pattern', async () => {
  const file = path.join(folder, 'what?.png')
  await writeFile(file, '')
  expect(parsed(file)[0]).toEqual([file])
})

it('finds files in the folder where the user calls npm, and still writes results to the project', {
  tags: 'long',
}, async () => {
  const model = path.join(projectFolder, 'src/cluster/model-files/cifar10-cnn.safetensors')
  await cp(model, path.join(folder, 'model.safetensors'))
  const lab = (args: string[], env: NodeJS.ProcessEnv) =>
    run(process.execPath, [labScript, ...args], {
      cwd: projectFolder,
      env: { ...process.env, npm_lifecycle_event: 'lab', ...env },
    })
  // Paths relative to the project's folder must keep working.
  const { stdout, stderr } = await lab(['predict', 'model.safetensors', 'docs/first-screen.png'], {
    INIT_CWD: folder,
  })
  expect(stdout).toMatch(/docs\/first-screen\.png +\w+ \d/)
  expect(stderr).toContain('docs/first-screen.png is not in')
  const help = await lab(['simulate', '--help'], { INIT_CWD: folder })
  const unwrapped = (text: string) => text.replaceAll(/\s/g, '')
  expect(unwrapped(help.stdout)).toContain(
    unwrapped(`(default ${path.relative(folder, placeFor('results'))})`),
  )
  // INIT_CWD does not count if another npm script started the lab.
  await expect(
    lab(['predict', 'model.safetensors', 'docs/first-screen.png'], {
      INIT_CWD: folder,
      npm_lifecycle_event: 'test',
    }),
  ).rejects.toThrow(/model\.safetensors cannot be read/)
})

itOnUnix('quotes a path so that the shell reads it as one word', async () => {
  const file = path.join(folder, 'it’s $HOME "x" `y`', "a'b.txt")
  await mkdir(path.dirname(file), { recursive: true })
  await writeFile(file, 'found')
  expect((await run('sh', ['-c', `cat ${quoteShellWord(file)}`])).stdout).toBe('found')
  expect(quoteShellWord('results/2026-11-20T12-00-00-d-sum')).toBe(
    'results/2026-11-20T12-00-00-d-sum',
  )
})
