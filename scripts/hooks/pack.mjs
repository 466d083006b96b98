// Builds the content of the npm package, so that users need not build anything. npm runs this
// script as `prepack` for `npm pack`, and as `prepare` when somebody installs the lab from a git
// address. npm also runs `prepare` for `npm ci` and `npm link` in a checkout, where there is
// nothing to pack. It can be recognized by npm_package_resolved, which only contains the folder's
// path if the folder becomes a package.
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { remove } from '../../setup/files.mjs'
import { filesIn, projectFolder, runScript, setUp } from '../../setup/index.mjs'
import { bundleLab } from '../run-lab.mjs'

const lib = path.join(projectFolder, 'lib')
/**
 * Packages that are not part of the bundle, because they are large or differ between systems. npm
 * installs those that are optional dependencies. For the others, src/cli/main.ts tells users what
 * to install.
 */
const leftOut = [
  '@electric-sql/pglite',
  '@jax-js/jax',
  '@tensorflow/*',
  'esbuild',
  'node-datachannel',
  'pg-native',
  'playwright',
  'sharp',
  'vite',
  'webgpu',
]

await runScript(async () => {
  await setUp({ build: true, manual: true, stream: process.stderr })
  await remove(lib)
  const { metafile } = await bundleLab({
    outdir: lib,
    external: leftOut,
    minifySyntax: true,
    minifyWhitespace: true,
    legalComments: 'none',
    metafile: true,
    // CommonJS packages in the bundle call `require` for Node's own modules.
    banner: {
      js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);",
    },
  })
  writeFileSync(path.join(lib, 'licenses.txt'), licensesOf(Object.keys(metafile.inputs)))
  for (const name of ['tabswarm', 'schema-settings', 'result-types'])
    copyForRequire(`src/library/${name}.d.ts`, name)
  copyForRequire('src/library/playwright.d.ts', 'cluster')
  copyForRequire('scripts/playwright.d.mts', 'playwright')
})

/**
 * Before version 5.8, TypeScript lets CommonJS use only types whose file says that they are
 * CommonJS.
 */
function copyForRequire(file, name) {
  const types = readFileSync(path.join(projectFolder, file), 'utf8')
    .replaceAll(/from '\..*\/([\w-]+)\.d\.ts'/g, "from './$1.d.cts'")
    .replace('../src/library/playwright.js', './cluster.cjs')
  writeFileSync(path.join(lib, `${name}.d.cts`), types)
}

/** The licenses of all packages to which these files belong. */
function licensesOf(files) {
  const folders = files.flatMap(
    (file) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
  )
  return [...new Set(folders)]
    .sort()
    .map((folder) => {
      const { name, version, license } = JSON.parse(
        readFileSync(path.join(projectFolder, folder, 'package.json'), 'utf8'),
      )
      const text = filesIn(path.join(projectFolder, folder)).find((file) =>
        /^(licen[cs]e|copying)(\.\w+)?$/i.test(path.basename(file)),
      )
      return `${name} ${version}: ${license}\n\n${text ? readFileSync(text, 'utf8').trim() : ''}\n`
    })
    .join(`\n${'-'.repeat(80)}\n\n`)
}
