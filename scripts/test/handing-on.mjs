// `npx tsx scripts/test/handing-on.mjs [-- --node-image NAME]`: tries every way to distribute the lab, each in
// a clean folder: as an npm package, from its git address, as a container, and as static files.
// NAME replaces the base image of the container.
import { spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import {
  filesIn,
  projectFolder,
  runScript,
  SetupError,
  seconds,
  setUp,
} from '../../setup/index.mjs'
import { checkLab, InstalledLab, tryCommands, until } from './try-commands.mjs'

const clean = mkdtempSync(path.join(tmpdir(), 'tabswarm-handing-on-'))
/**
 * Environment variables without those of this checkout, of npm, and of this user's own
 * installations.
 */
const cleanEnv = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_|TABSWARM_|XDG_|INIT_CWD$|NODE_PATH$)/i.test(name),
    ),
  ),
  HOME: clean,
  CI: '1',
}

await runScript(async () => {
  const { 'node-image': nodeImage } = options()
  const results = []
  const stage = async (name, work) => {
    process.stdout.write(`\n== ${name}\n`)
    const startedAt = performance.now()
    const note = await work().then(
      (skipped) =>
        skipped ? `skipped  ${name}: ${skipped}` : `ok       ${name}, ${seconds(startedAt)}`,
      (error) => {
        process.exitCode = 1
        return `FAILED   ${name}: ${error.message}`
      },
    )
    results.push(note)
    process.stdout.write(`${note}\n`)
  }
  try {
    await setUp({ toolsets: ['tests'], build: true, manual: true, chromium: true })
    const tarball = pack()
    await stage('npm package', () => tryPackage(tarball))
    await stage('npm package without optional packages', () => tryWithoutOptional(tarball))
    await stage('git address', tryGitAddress)
    await stage('container', () => tryContainer(tarball, nodeImage))
    await stage('static files, below a path and without headers', async () =>
      runSpec('static-host'),
    )
  } finally {
    rmSync(clean, { recursive: true, force: true })
  }
  process.stdout.write(`\n${results.join('\n')}\n`)
})

function options() {
  try {
    return parseArgs({ options: { 'node-image': { type: 'string' } } }).values
  } catch (error) {
    throw new SetupError(
      `npx tsx scripts/test/handing-on.mjs: ${error.message}; allowed: --node-image NAME`,
    )
  }
}

function pack() {
  const folder = path.join(clean, 'packed')
  mkdirSync(folder)
  run('npm', ['pack', '--pack-destination', folder], { cwd: projectFolder, env: process.env })
  return path.join(folder, readdirSync(folder)[0])
}

async function tryPackage(tarball) {
  const lab = install('package', tarball)
  process.stdout.write(
    `${megabytes(statSync(tarball).size)} to hand on, ${sizeOf(lab)} installed\n`,
  )
  checkReadmeLinks(lab)
  await tryCommands(lab)
  tryDemo(lab)
  await tryLibrary(lab)
  tryPlaywright(lab)
  // The path must be relative, as users type it, because npx would execute an absolute one.
  run('npx', ['--yes', `./${path.basename(tarball)}`, 'algorithms'], {
    cwd: path.dirname(tarball),
    output: true,
  })
}

async function tryWithoutOptional(tarball) {
  const lab = install('small', tarball, '--omit=optional')
  process.stdout.write(`${sizeOf(lab)} installed\n`)
  lab.finishes('simulate', '--workers', '2', '--steps', '1')
  const { status, stderr } = lab.start('run', '--steps', '1')
  const [, advice] = /needs the package playwright, .*: (npm install .*)/.exec(stderr) ?? []
  if (status !== 1 || !advice) throw new Error(`tabswarm run said ${stderr}`)
  run('sh', ['-c', advice])
  lab.finishes('run', '--workers', '2', '--steps', '1')
}

/** Installs the last commit, without changes that are not committed. */
async function tryGitAddress() {
  const lab = install('git', `git+${pathToFileURL(projectFolder)}`, '--allow-git=root')
  await tryCommands(lab)
  tryDemo(lab)
  await tryLibrary(lab)
}

function checkReadmeLinks(lab) {
  const inPackage = (file) => lab.file(`node_modules/tabswarm/${file}`)
  const links = readFileSync(inPackage('README.md'), 'utf8').matchAll(/\]\((?!http)([^#)]+)/g)
  for (const [, file] of links)
    if (!existsSync(inPackage(file))) throw new Error(`the README links to the missing ${file}`)
}

function tryDemo(lab) {
  lab.finishes('run', '--recipe', 'demo')
  process.stdout.write('  the demo works\n')
}

/**
 * Checks the types of a program that imports the installed library, and runs the manual's examples
 * with it in Node and in Chromium.
 */
async function tryLibrary(lab) {
  const program = `import { simulate } from 'tabswarm'
    const { value }: { value: string | number } = await (await simulate({ workers: 2 })).predict([1])
    // @ts-expect-error
    simulate({ workers: 'two' })`
  checkTypes(lab, program)
  await lab.whileServed(
    (url) => runSpec('library', { INSTALLED_LAB: url, INSTALLED_IN: lab.folder }),
    '--allow',
    'lab.test',
  )
}

/**
 * Checks the types of a program that imports `tabswarm/playwright`, and runs a copy of the
 * package's example.
 */
function tryPlaywright(lab) {
  const program = `import { chromium } from 'playwright'
    import { launchOptions, openCluster } from 'tabswarm/playwright'
    await using cluster = await openCluster(await chromium.launch(launchOptions()), { tabs: 2 })
    const { summary, rows } = await cluster.train({ steps: 1 }, {
      out: 'results',
      onEvaluation: async ({ workers }) => ({ first: workers[0].tensors.head[0] }),
    })
    const figures: (number | null | undefined)[] = [summary.warnings?.length, summary.relativeCommunicationCost, rows[0].first]
    for await (const event of cluster.train()) if (event.type === 'evaluation') figures.push(event.consensusDistance)
    figures.push(await cluster.pages[0].evaluate(() => window.lab.summary()?.steps))
    // @ts-expect-error
    cluster.train({ steps: 'two' })`
  // Playwright's types need those of Node.
  checkTypes(
    lab,
    program,
    '--typeRoots',
    path.join(projectFolder, 'node_modules/@types'),
    '--types',
    'node',
  )
  copyFileSync(lab.file('node_modules/tabswarm/examples/playwright.mjs'), lab.file('example.mjs'))
  const output = run(process.execPath, ['example.mjs'], { cwd: lab.folder, output: true })
  if (!/^finished: /m.test(output)) throw new Error(`the example for Playwright said ${output}`)
}

function checkTypes(lab, program, ...flags) {
  writeFileSync(lab.file('typed.mts'), program)
  const tsc = path.join(projectFolder, 'node_modules/typescript/bin/tsc')
  run(
    process.execPath,
    [tsc, ...'--noEmit --strict --module nodenext --target es2022 typed.mts'.split(' '), ...flags],
    { cwd: lab.folder },
  )
}

function runSpec(name, env = {}) {
  const playwright = path.join(projectFolder, 'node_modules/@playwright/test/cli.js')
  run(process.execPath, [playwright, 'test', `e2e/${name}`], {
    cwd: projectFolder,
    env: { ...process.env, ...env },
  })
}

function install(name, source, ...flags) {
  const folder = path.join(clean, name)
  mkdirSync(folder)
  writeFileSync(path.join(folder, 'package.json'), '{ "private": true }')
  run('npm', ['install', '--no-audit', '--no-fund', ...flags, source], { cwd: folder })
  return new InstalledLab(folder, cleanEnv)
}

function sizeOf({ folder }) {
  return megabytes(
    filesIn(path.join(folder, 'node_modules')).reduce((sum, file) => sum + statSync(file).size, 0),
  )
}

async function tryContainer(tarball, nodeImage) {
  if (spawnSync('podman', ['--version']).status !== 0) return 'there is no podman here'
  const folder = path.dirname(tarball)
  const [image, name] = ['tabswarm-handing-on', `tabswarm-${process.pid}`]
  const file = path.join(projectFolder, 'Containerfile')
  const podman = (...args) => run('podman', args, { output: true, env: process.env }).trim()
  const base = nodeImage ? ['--build-arg', `NODE=${nodeImage}`] : []
  run(
    'podman',
    ['build', '--quiet', '--format', 'docker', '--tag', image, '--file', file, ...base, folder],
    { env: process.env },
  )
  podman('run', '--detach', '--rm', '--name', name, '--publish', '127.0.0.1::5173', image)
  try {
    const url = `http://${podman('port', name, '5173')}/`
    await until(
      () => spawnSync('podman', ['healthcheck', 'run', name]).status === 0,
      () => `never healthy: ${podman('logs', name)}`,
    )
    await checkLab(url)
    const user = podman('exec', name, 'id', '--user', '--name')
    if (user === 'root') throw new Error('it runs as root')
    process.stdout.write(`healthy, serves the lab at ${url} as the user ${user}\n`)
  } finally {
    podman('stop', '--time', '5', name)
  }
}

function run(command, args, { cwd = clean, env = cleanEnv, output = false } = {}) {
  const { status, stdout, error } = spawnSync(command, args, {
    cwd,
    env,
    stdio: ['ignore', output ? 'pipe' : 'inherit', 'inherit'],
  })
  if (status !== 0)
    throw new Error(`${command} ${args.join(' ')} ended with ${error?.message ?? status}`)
  return output ? stdout.toString() : ''
}

function megabytes(bytes) {
  return `${(bytes / 1e6).toFixed(1)} MB`
}
