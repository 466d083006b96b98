import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { build, type Plugin, type Rolldown } from 'vite'
import { checks } from './bundler-options.mts'

export const CLASSIFIER = 'src/extras/own-data/inference/classifier/classifier.html'

/** The CPU backend needs Comlink only to call helper threads, and this page has none. */
const withoutComlink: Plugin = {
  name: 'tabswarm-without-comlink',
  enforce: 'pre',
  resolveId: (id) => (id === 'comlink' ? '\0comlink' : null),
  load: (id) => (id === '\0comlink' ? 'export let transfer, wrap' : null),
}

/**
 * classifier.html as one file, for people to take along: opened from a disk, a page can load no
 * others. A policy or a chunk of its own would be in the way, so it is not one of `pages`.
 */
export function classifierPage(): Plugin {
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
        plugins: [withoutComlink],
        build: {
          write: false,
          target: 'es2022',
          modulePreload: false,
          // Trained models compute on simd, so the kernels of fma stay behind.
          assetsInlineLimit: (file) => !file.includes('kernels-fused'),
          rolldownOptions: {
            checks,
            input: `.${entry}`,
            // The page checks nothing with schemas, but modules that it needs describe some, and
            // zod is twice as large as all the rest.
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
