import react from '@vitejs/plugin-react'
import { defineConfig } from 'vite'
import { checks, treeshake } from './scripts/vite/bundler-options.mts'
import { CLASSIFIER, classifierPage } from './scripts/vite/classifier-page.mts'
import { compressedFiles } from './scripts/vite/compressed-files.mts'
import { labServer } from './scripts/vite/lab-server.mts'
import { library } from './scripts/vite/library.mts'
import { mantineStyles } from './scripts/vite/mantine-styles.mts'
import { pageChunks } from './scripts/vite/page-chunks.mts'
import { pages, pagesAtRoot } from './scripts/vite/pages-at-root.mts'
import { policyInPages, zodWithoutEval } from './scripts/vite/security-policy.mts'
import { staticHostFiles } from './scripts/vite/static-host-files.mts'
import { sharedInWorkers, unsharedEntries, workerPackages } from './scripts/vite/workers.mts'
import { getViteRootOptions } from './src/cli/system/paths.ts'

export default defineConfig({
  ...getViteRootOptions(),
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
  // The address of `npm start`, because browsers store runs separately for each name.
  server: { host: '127.0.0.1' },
  worker: {
    format: 'es',
    plugins: () => [unsharedEntries(), zodWithoutEval()],
    rolldownOptions: {
      checks,
      treeshake,
      output: { codeSplitting: { groups: [sharedInWorkers] } },
    },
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
