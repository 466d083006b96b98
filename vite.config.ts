import { existsSync, readdirSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import type { Server } from 'node:http'
import path from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'
import react from '@vitejs/plugin-react'
import { globSync } from 'tinyglobby'
import { tsImport } from 'tsx/esm/api'
import { build, defineConfig, type Plugin, type Rolldown } from 'vite'
import { libraryFiles } from './scripts/bundle-library.mts'
import { allHeadings } from './scripts/manual/pages.mts'
import { pageChunks } from './scripts/page-chunks.mts'
import { MANUAL_INDEX } from './src/app/base/site.ts'
import { staticHeaders, staticPolicy } from './src/cli/server/headers.ts'
import { plainRoot } from './src/cli/system/paths.ts'

/** `npm run dev`: signaling and data sets beside Vite's own pages and socket, on the same port. */
function labServer(): Plugin {
  return {
    name: 'tabswarm-lab-server',
    apply: 'serve',
    async configureServer({ config, httpServer, middlewares }) {
      // Vitest uses the dev server without an HTTP server of its own.
      if (!httpServer) return
      // Loaded only here: Vite would bundle the whole engine into its configuration.
      const { createLabApp, datasetsFolder, keptRoomSecret }: typeof import('./src/cli/server/index.ts') = await tsImport(
        './src/cli/server/index.ts',
        import.meta.url,
      )
      const secret = await keptRoomSecret()
      const allow = Array.isArray(config.server.allowedHosts) ? config.server.allowedHosts : []
      const lab = createLabApp(httpServer as Server, {
        datasets: datasetsFolder,
        built: null,
        settings: () => ({ secret }),
        allow,
        photos: true,
      })
      httpServer.on('close', () => void lab.close())
      middlewares.use(lab.app)
    },
  }
}

/** For static hosts, which have no PeerServer: the public one of PeerJS, unless the project has a tabswarm.json. `npm start` answers with its own. */
const staticHostSettings = { peer: '0.peerjs.com:443/', secure: true, ice: ['stun:stun.l.google.com:19302'] }

function staticHostFiles(): Plugin {
  return {
    name: 'tabswarm-static-host-files',
    async generateBundle() {
      // Cloudflare Pages and Netlify send what stands there; GitHub Pages takes files as they are where there is a .nojekyll.
      const headers = Object.entries(staticHeaders).map(([name, value]) => `  ${name}: ${value}\n`)
      // Pages elsewhere load the library, and what it reads. GitHub Pages allows that for all files.
      const forOthers = ['/library/*', '/datasets/*', '/tabswarm.json'].map((files) => `${files}\n  Access-Control-Allow-Origin: *\n`)
      this.emitFile({ type: 'asset', fileName: '_headers', source: `/*\n${headers.join('')}${forOthers.join('')}` })
      this.emitFile({ type: 'asset', fileName: '.nojekyll', source: '' })
      const settings = existsSync('tabswarm.json') ? await readFile('tabswarm.json') : `${JSON.stringify(staticHostSettings, null, 2)}\n`
      this.emitFile({ type: 'asset', fileName: 'tabswarm.json', source: settings })
      this.emitFile({ type: 'asset', fileName: MANUAL_INDEX, source: JSON.stringify(allHeadings()) })
      // The example of an article is copied as it is, so that people can read and take its source.
      for (const fileName of ['examples/article.html', 'examples/article.js'])
        this.emitFile({ type: 'asset', fileName, source: await readFile(fileName) })
    },
  }
}

/** Writes a brotli and a gzip file beside every file that gets much smaller. The lab's server sends them, and so do web hosts that look for them. */
function compressedFiles(): Plugin {
  // Higher qualities take seconds of every build, and save a few percent.
  const brotli = { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } }
  return {
    name: 'tabswarm-compressed-files',
    apply: 'build',
    async writeBundle({ dir = '' }, bundle) {
      const names = Object.keys(bundle).filter((name) => /\.(css|html|js|wasm)$/.test(name))
      await Promise.all(
        names.map(async (name) => {
          const file = path.join(dir, name)
          const content = await readFile(file)
          await writeFile(`${file}.br`, await promisify(brotliCompress)(content, brotli))
          await writeFile(`${file}.gz`, await promisify(gzip)(content))
        }),
      )
    },
  }
}

/** Of the lab's own server too, which says more (see docs/guides/hosting.md): it is what protects pages on static hosts. */
function policyInPages(): Plugin {
  return {
    name: 'tabswarm-policy-in-pages',
    apply: 'build',
    transformIndexHtml: () => [
      { tag: 'meta', attrs: { 'http-equiv': 'Content-Security-Policy', content: staticPolicy }, injectTo: 'head-prepend' },
    ],
  }
}

/** zod tries `new Function` to learn whether it may compile its schemas. The policy forbids that, and browsers report every try. */
function zodWithoutEval(): Plugin {
  return {
    name: 'tabswarm-zod-without-eval',
    apply: 'build',
    transform: {
      filter: { id: /\/zod\/v4\/core\/core\.js$/ },
      handler: (code) => `${code}\nconfig({ jitless: true })\n`,
    },
  }
}

/**
 * WebKit evaluates a worker's entry again when a chunk imports from it: the second copy then takes the messages, and knows of nothing that
 * the first was told. So what workers share with their chunks is a chunk of its own, and a build in which it is not fails.
 */
const sharedInWorkers: Rolldown.CodeSplittingGroup = {
  name: 'shared',
  tags: ['$initial'],
  test: (id) => !/\/src\/app\/(thread|lab\/threads\/switchboard)\.ts/.test(id),
}

/** These layers, and the extras' logic, do nothing when they are imported, so a page or thread leaves out the modules that it does not use, with their schemas. */
const treeshake = {
  moduleSideEffects: [
    {
      test: /\/src\/(cluster|engine|library|p2p)\/.*\.ts$|\/src\/extras\/(?!.*\/page\/)(own-data|models|experiments)\/.*\.ts$/,
      sideEffects: false,
    },
  ],
}

function unsharedEntries(): Plugin {
  return {
    name: 'tabswarm-unshared-worker-entries',
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((output) => output.type === 'chunk')
      for (const { fileName, imports, dynamicImports } of chunks)
        for (const entry of chunks)
          if (entry.isEntry && [...imports, ...dynamicImports].includes(entry.fileName))
            this.error(`${fileName} imports from the worker's entry ${entry.fileName}, which WebKit would evaluate twice`)
    },
  }
}

/** Mantine's components have their styles in sheets of their own, which src/app/base/styles/mantine.css lists. A build in which one is missing fails. */
function mantineStyles(): Plugin {
  const findClasses = (text: string) => new Set(text.match(/\bm_\w+/g))
  return {
    name: 'tabswarm-mantine-styles',
    apply: 'build',
    async generateBundle(_options, bundle) {
      const files = Object.values(bundle)
      const scripts = files.map((file) => (file.type === 'chunk' ? file.code : '')).join('\n')
      const styles = files.map((file) => (file.type === 'asset' && file.fileName.endsWith('.css') ? file.source : '')).join('\n')
      const usedClasses = findClasses(scripts)
      const styledClasses = findClasses(styles)
      const folder = 'node_modules/@mantine/core/styles'
      for (const sheet of readdirSync(folder).filter((name) => /^\w+\.css$/.test(name)))
        for (const name of findClasses(await readFile(path.join(folder, sheet), 'utf8')))
          if (usedClasses.has(name) && !styledClasses.has(name))
            this.error(`src/app/base/styles/mantine.css lacks ${sheet}, which a page uses`)
    },
  }
}

/**
 * classifier.html as one file, for people to take along: opened from a disk, a page can load no others. A policy or a chunk of its own would be in the
 * way, so it is not one of `pages`.
 */
function classifierPage(): Plugin {
  const entry = `/${path.posix.dirname(CLASSIFIER)}/page.ts`
  return {
    name: 'tabswarm-classifier-page',
    apply: 'build',
    async generateBundle() {
      if (!existsSync(CLASSIFIER)) return
      const { output } = (await build({
        configFile: false,
        logLevel: 'warn',
        publicDir: false,
        build: {
          write: false,
          target: 'es2022',
          modulePreload: false,
          // Trained models compute on simd, so the kernels of fma stay behind.
          assetsInlineLimit: (file) => !file.includes('kernels-fused'),
          rolldownOptions: {
            checks,
            input: `.${entry}`,
            // The page checks nothing with schemas, but modules that it needs describe some, and zod is twice as large as all the rest.
            treeshake: { moduleSideEffects: false, manualPureFunctions: ['z'] },
            output: { codeSplitting: false },
          },
        },
      })) as Rolldown.RolldownOutput
      const template = await readFile(CLASSIFIER, 'utf8')
      const script = output[0].code.replaceAll('</script', '<\\/script')
      const source = template.replace(` src="${entry}">`, () => `>${script}`)
      this.emitFile({ type: 'asset', fileName: 'classifier.html', source })
    },
  }
}

function library(): Plugin {
  let files: ReturnType<typeof libraryFiles> | undefined
  return {
    name: 'tabswarm-library',
    apply: 'build',
    // esbuild works in a process of its own, beside Vite.
    buildStart() {
      if (existsSync('src/library/api')) files = libraryFiles()
    },
    async generateBundle() {
      for (const [name, source] of Object.entries((await files) ?? {}))
        this.emitFile({ type: 'asset', fileName: `library/${name}`, source })
    },
  }
}

/** What only the training worker imports, or a page that is given an archive or a table. */
export const workerPackages = [
  'comlink',
  '@noble/hashes/sha2.js',
  '@noble/hashes/utils.js',
  '@stdlib/math-base-special-cos',
  '@stdlib/math-base-special-erfc',
  '@stdlib/math-base-special-exp',
  '@stdlib/math-base-special-ln',
  '@stdlib/math-base-special-log1p',
  '@stdlib/math-base-special-sin',
  '@tensorflow/tfjs',
  '@tensorflow/tfjs-backend-wasm',
  '@tensorflow/tfjs-backend-webgpu',
  '@zip.js/zip.js/lib/zip-core-native.js',
  'ml-matrix',
  'nanotar',
  'pure-rand/distribution/uniformFloat64',
  'pure-rand/distribution/uniformInt',
  'pure-rand/generator/xoroshiro128plus',
  'chardet',
  'csv-parse/browser/esm/sync',
  'saxen',
]

/** The pages besides index.html. Each lies with its feature, and is served under its name alone. */
const pages = globSync('src/extras/**/*.html', { ignore: '**/index.html' })
const CLASSIFIER = 'src/extras/own-data/inference/classifier/classifier.html'

function pagesAtRoot(): Plugin {
  return {
    name: 'tabswarm-pages-at-root',
    enforce: 'post',
    configureServer({ middlewares }) {
      middlewares.use((request, _response, next) => {
        const page = pages.find((file) => request.url?.split('?')[0] === `/${path.basename(file)}`)
        if (page) request.url = request.url?.replace(/^[^?]*/, `/${page}`)
        next()
      })
    },
    generateBundle(_options, bundle) {
      for (const page of pages) {
        const built = bundle[page]
        if (built?.type !== 'asset') continue
        const toRoot = '../'.repeat(page.split('/').length - 1)
        this.emitFile({ type: 'asset', fileName: path.basename(page), source: String(built.source).replaceAll(`"${toRoot}`, '"./') })
        delete bundle[page]
      }
    },
  }
}

/** How long the parts of a build took says nothing to somebody who starts the lab. */
const checks = { bundlerTimings: false }

export default defineConfig({
  ...plainRoot(),
  plugins: [
    react(),
    labServer(),
    pagesAtRoot(),
    staticHostFiles(),
    policyInPages(),
    zodWithoutEval(),
    mantineStyles(),
    classifierPage(),
    library(),
    compressedFiles(),
  ],
  // Prepared data sets (hundreds of megabytes) are served as they are, never copied into the build.
  publicDir: false,
  // The lab also works below a path, as on a static host.
  base: './',
  worker: {
    format: 'es',
    plugins: () => [unsharedEntries(), zodWithoutEval()],
    rolldownOptions: { checks, treeshake, output: { codeSplitting: { groups: [sharedInWorkers] } } },
  },
  build: {
    target: 'es2023',
    // of all packages in it
    license: { fileName: 'licenses.md' },
    rolldownOptions: {
      checks,
      treeshake,
      input: ['index.html', ...pages.filter((page) => page !== CLASSIFIER)],
      output: { codeSplitting: pageChunks },
    },
    // tfjs, in the training worker only, is far above the usual limit.
    chunkSizeWarningLimit: 4_000,
  },
  optimizeDeps: {
    // Found only when the first worker starts, which would reload the page under the user's hands.
    include: workerPackages,
  },
})
