import { execFile } from 'node:child_process'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from '@playwright/test'
import { startServer } from '../src/cli/server/server.ts'
import { root } from './command-line.ts'
import { Tab } from './lab-fixture.ts'

/** The extras, and the library's public functions, which offer them to programs. */
const leftOut = [
  'src/extras',
  'src/library/api',
  'src/app/library',
  'src/cli/library.ts',
  'src/cli/tabs/open-cluster.ts',
]

const emptyLists = {
  page: `import type { PageExtra } from '../app/lab/extras.ts'\nexport const pageExtras: PageExtra[] = []`,
  room: `import type { RoomExtra } from '../cluster/index.ts'\nexport const roomExtras: RoomExtra[] = []`,
  data: `import type { DataSource } from '../cluster/index.ts'\nexport const dataSources: DataSource[] = []`,
  commands: `import type { Extras } from '../cli/extras.ts'\nexport const commandExtras: Extras = { commands: [], data: [], room: [] }`,
  jobs: 'export const extraJobs = {}',
}

async function copyCore(core: string): Promise<void> {
  const isCopied = (file: string) =>
    !/\.(test|fixture)\.tsx?$/.test(file) &&
    !leftOut.includes(path.relative(root, file).replaceAll(path.sep, '/'))
  const files = (await readdir(root, { withFileTypes: true })).flatMap((entry) =>
    entry.isFile() ? entry.name : [],
  )
  for (const name of [
    ...files,
    'src',
    'scripts',
    'setup',
    'docs',
    'examples',
    'records',
    'public/datasets/README.md',
  ])
    await cp(path.join(root, name), path.join(core, name), { recursive: true, filter: isCopied })
  for (const name of ['node_modules', 'public/datasets/speeches'])
    await symlink(path.join(root, name), path.join(core, name), 'junction')
  await mkdir(path.join(core, 'src/extras'))
  for (const [name, text] of Object.entries(emptyLists))
    await writeFile(path.join(core, `src/extras/${name}.ts`), text)
  const tsconfig = JSON.parse(await readFile(path.join(core, 'tsconfig.json'), 'utf8'))
  await writeFile(
    path.join(core, 'tsconfig.json'),
    JSON.stringify({ ...tsconfig, include: ['src'] }),
  )
}

const node = async (cwd: string, ...args: string[]) =>
  (
    await promisify(execFile)(process.execPath, args, { cwd }).catch((error) =>
      Promise.reject(new Error(`${error}${error.stdout}`)),
    )
  ).stdout

test('without src/extras, page and command compile, and four tabs train ResNet20 to the hash of the whole lab @slow', async ({
  page,
}) => {
  const core = await mkdtemp(path.join(tmpdir(), 'tabswarm-core-'))
  try {
    await copyCore(core)
    await node(core, 'node_modules/typescript/bin/tsc', '--noEmit')
    const help = await node(core, 'scripts/lab.mjs', '--help')
    expect([/^ +simulate/m.test(help), /^ +sweep/m.test(help)]).toEqual([true, false])

    const flags =
      '--workers 4 --dataset shapes10 --model resnet20-bn --algorithm gt-dsum --alpha 0.1 --backend simd --steps 8 --batch-size 2 --evaluate-every 0'
    const small = '--train-images 200 --test-images 20 --calibration-images 8 --json'
    const train = async (lab: string, command: string) =>
      JSON.parse(
        await node(
          lab,
          'scripts/lab.mjs',
          command,
          ...`${flags} ${small}`.split(' '),
          '--out',
          test.info().outputPath('runs'),
        ),
      )
    const [alone, whole] = [await train(core, 'run'), await train(root, 'simulate')]
    expect(whole).toMatchObject({
      status: 'finished',
      parametersSha256: expect.stringMatching(/^[0-9a-f]{64}$/),
    })
    expect(alone).toMatchObject({
      status: 'finished',
      simulated: false,
      config: whole.config,
      parametersSha256: whole.parametersSha256,
    })
    expect(
      (await readdir(path.join(core, 'dist'))).filter((name) => name.endsWith('.html')),
    ).toEqual(['index.html'])

    const server = await startServer({ built: path.join(core, 'dist') })
    try {
      const tab = new Tab(page)
      await page.goto(server.url)
      await page.waitForFunction(() => window.lab?.state().room.phase === 'open')
      await tab.start(
        { dataset: 'shapes10', steps: 2, trainImages: 80, testImages: 10, workers: 2 },
        { simulated: true },
      )
      await tab.waitForPhase('finished')
      await expect(page.locator('.recharts-surface').first()).toBeVisible()
      expect(tab.problems).toEqual([])
    } finally {
      await server.close()
    }
  } finally {
    await rm(core, { recursive: true, force: true })
  }
})
