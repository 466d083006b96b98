// Runs the command line from a bundle of a few files, because Node takes four times as long to load
// hundreds of sources.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { readFile, utimes } from 'node:fs/promises'
import { createRequire } from 'node:module'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { filesIn, hashOf, inProject, remove, renameWithRetries } from '../setup/files.mjs'
import { listSources } from '../setup/pages.mjs'
import { projectFolder, SetupError } from '../setup/project.mjs'

/** The bundle in the npm package, which has no sources. pack.mjs creates it. */
const packed = inProject('lib')
const entryPoints = {
  main: 'src/cli/main.ts',
  library: 'src/cli/library.ts',
  playwright: 'src/cli/tabs/open-cluster.ts',
  thread: 'src/cli/threads/simulation-thread.ts',
  'training-thread': 'src/cli/worker/training-thread.ts',
  'compile-step': 'src/extras/measure/bench/compile-step.ts',
}
const BUNDLE_KEY = `bundle of ${projectFolder}`
/** Bundles are kept for a day after their last use: a command that still runs may load more files. */
const KEPT_MS = 24 * 60 * 60 * 1000

/**
 * Runs the command line in this process, so that signals and exit codes need no forwarding.
 * @param {string[]} args command and flags of `lab`
 */
export async function runLab(args) {
  process.argv = [process.argv[0], inProject(entryPoints.main), ...args]
  await load('main')
}

/** @param {keyof typeof entryPoints} entry */
export async function load(entry) {
  // Threads inherit the folder, so they need not hash the sources again, and have the same code
  // even if those change.
  const folder = getEnvironmentData(BUNDLE_KEY) ?? (await bundleFolder())
  setEnvironmentData(BUNDLE_KEY, folder)
  return import(pathToFileURL(path.join(folder, `${entry}.js`)).href)
}

/** The same for `require`, which cannot wait: in a checkout, another process builds the bundle. */
export function loadNow(entry) {
  const program = `import(${JSON.stringify(import.meta.url)}).then(async (lab) => process.stdout.write(await lab.bundleFolder()))`
  const isPacked = existsSync(packed) && !existsSync(inProject(entryPoints.main))
  const folder = isPacked
    ? packed
    : execFileSync(process.execPath, ['--eval', program], { encoding: 'utf8' })
  return createRequire(import.meta.url)(path.join(folder, `${entry}.js`))
}

export async function bundleFolder() {
  if (existsSync(inProject(entryPoints.main))) return freshBundle()
  if (existsSync(packed)) return packed
  throw new SetupError(
    'This package was never built, because its scripts were not run. Install it again without --ignore-scripts: npm install --allow-git=root GIT_ADDRESS',
  )
}

/** The folder with a bundle of the current sources, which is built if necessary. */
async function freshBundle() {
  const sources = listSources().filter(
    (file) => !file.startsWith(inProject('src', 'app')) && !/\.(tsx|css)$/.test(file),
  )
  const name = hashOf([
    ...sources,
    ...filesIn(inProject('scripts')),
    ...filesIn(inProject('setup')),
    inProject('package-lock.json'),
  ]).slice(0, 16)
  const ready = inProject('.cache/lab', name)
  if (existsSync(ready)) return markAsUsed(ready)
  const { placeFor } = await import('../setup/places.mjs')
  const bundle = path.join(placeFor('.cache'), 'lab', name)
  if (!existsSync(bundle)) await build(bundle)
  return markAsUsed(bundle)
}

export async function markAsUsed(bundle) {
  // This fails for a bundle of another user.
  await utimes(bundle, new Date(), new Date()).catch(() => {})
  return bundle
}

export async function removeUnusedBundles(bundles) {
  for (const name of readdirSync(bundles)) {
    const old = path.join(bundles, name)
    // Another process may have just renamed its temporary folder.
    const stats = statSync(old, { throwIfNoEntry: false })
    if (stats && Date.now() - stats.mtimeMs > KEPT_MS) await remove(old)
  }
}

async function build(bundle) {
  mkdirSync(path.dirname(bundle), { recursive: true })
  await removeUnusedBundles(path.dirname(bundle))
  // Built in a temporary folder and renamed, so that an interrupted build is never loaded.
  const aside = `${bundle}-${process.pid}-${performance.now()}`
  await bundleLab({ outdir: aside, runsIn: bundle, plugins: [mostPackagesExternal] })
  try {
    if (!existsSync(bundle)) await renameWithRetries(aside, bundle)
  } catch (error) {
    // Another process or thread may have built the same bundle first.
    if (!existsSync(bundle)) throw error
  } finally {
    await remove(aside)
  }
}

/**
 * @param {import('esbuild').BuildOptions & { outdir: string, runsIn?: string }} options `runsIn` is
 * the folder from which the bundle will run
 */
export async function bundleLab({
  outdir,
  runsIn = outdir,
  external = [],
  plugins = [],
  ...options
}) {
  const { build } = await import('esbuild')
  return build({
    absWorkingDir: projectFolder,
    // A lab without its extras has fewer.
    entryPoints: Object.fromEntries(
      Object.entries(entryPoints).filter(([, file]) => existsSync(inProject(file))),
    ),
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    // Imports with `?url` are for Vite, and only used in browsers.
    external: ['*?url', ...external],
    plugins: [placesOfSources(runsIn), ...plugins],
    logLevel: 'warning',
    ...options,
  })
}

/**
 * Bundles only zod and @stdlib, which consist of hundreds of small files that every thread would
 * load.
 */
const mostPackagesExternal = {
  name: 'most-packages-external',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^[@\w]/ }, ({ path: name, kind }) => {
      const isBundled = kind === 'entry-point' || /^(zod|@stdlib)(\/|$)/.test(name)
      return isBundled ? undefined : { external: true }
    }),
}

/**
 * Replaces `import.meta.url`, so that modules still find files beside their source when they run
 * from the bundle.
 */
const placesOfSources = (folder) => ({
  name: 'places-of-sources',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.(ts|mjs)$/ }, async ({ path: file }) => {
      const place = path.relative(folder, file).replaceAll(path.sep, '/')
      if (place.includes('node_modules/')) return undefined
      const text = await readFile(file, 'utf8')
      // A bundle in the user's own folder may be reached through links, or lie on another drive.
      const isInProject = folder.startsWith(projectFolder)
      const url = isInProject
        ? `new URL('${place}', import.meta.url).href`
        : JSON.stringify(pathToFileURL(file).href)
      return {
        contents: text.replaceAll('import.meta.url', url),
        loader: file.endsWith('.ts') ? 'ts' : 'js',
      }
    }),
})
