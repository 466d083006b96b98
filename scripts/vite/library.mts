import { existsSync } from 'node:fs'
import type { Plugin } from 'vite'
import { libraryFiles } from './bundle-library.mts'

export function library(): Plugin {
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
