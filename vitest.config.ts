import { readFileSync } from 'node:fs'
import { playwright } from '@vitest/browser-playwright'
import { globSync } from 'tinyglobby'
import { defineConfig } from 'vitest/config'
import { workerPackages } from './scripts/vite/workers.mts'
import { chromiumFlags, findChromium, gpuFlags } from './setup/chromium.mjs'
import { canWrite } from './setup/index.mjs'
import { placeFor } from './setup/places.mjs'

const reactPackages = [
  'dexie-react-hooks',
  'react',
  'react/jsx-dev-runtime',
  'react-dom/client',
  'react-error-boundary',
  'zustand',
  'zustand/react/shallow',
]
const seedProperties = 'scripts/test/seed-properties.mjs'
const isLongFile = (file: string) => /^\/\/ @module-tag long$/m.test(readFileSync(file, 'utf8'))
/** Vitest would load these files only to find that `npm test` wants none of their tests. */
const leftOut =
  process.env.TABSWARM_TEST_LENGTH === 'short'
    ? globSync('{src,scripts}/**/*.test.*{s,sx}').filter(isLongFile)
    : []
const usualCache = 'node_modules/.vite'
/**
 * The longest tests take seconds, but a hundred times as long on a machine that is busy with
 * others.
 */
const TEST_TIMEOUT_MS = 600_000
/** Lavapipe takes seconds to compile each kernel. */
const DRIVER_TEST_TIMEOUT_MS = 900_000

/**
 * The WebGPU engine's browser tests, but in Node on a Vulkan driver of `npm run test:gpu-drivers`.
 */
const onGpuDriver = {
  extends: true as const,
  test: {
    name: 'gpu-driver',
    environment: 'node' as const,
    setupFiles: [seedProperties, 'scripts/test/set-up-tests.mjs', 'scripts/test/poll-gently.mjs'],
    include: ['src/engine/backends/wgsl/**/*.browser.test.ts', 'src/cluster/gpu/*.browser.test.ts'],
    testTimeout: DRIVER_TEST_TIMEOUT_MS,
    hookTimeout: DRIVER_TEST_TIMEOUT_MS,
  },
}

export default defineConfig({
  publicDir: false,
  cacheDir: canWrite(usualCache) ? usualCache : placeFor('.cache/vite'),
  test: {
    tags: [{ name: 'long', description: 'Takes seconds, so only `npm run test:full` runs it.' }],
    // Vitest reads this only here. By default it gives a page a minute to load.
    browser: { connectTimeout: TEST_TIMEOUT_MS },
    // By default, what a test waits for has a second to happen.
    expect: { poll: { timeout: TEST_TIMEOUT_MS / 2 } },
    projects: [
      ...(process.env.TABSWARM_GPU_DRIVER ? [onGpuDriver] : []),
      {
        extends: true,
        test: {
          name: 'node',
          environment: 'node',
          setupFiles: [seedProperties, 'scripts/test/set-up-tests.mjs'],
          // By default Vitest leaves a core free, which is half of a small machine.
          maxWorkers: '100%',
          include: ['src/**/*.test.ts', 'scripts/**/*.test.mjs'],
          exclude: ['**/*.browser.test.ts', ...leftOut],
          // Loading the modules anew for each file takes as long as half of the tests.
          isolate: false,
          testTimeout: TEST_TIMEOUT_MS,
          hookTimeout: TEST_TIMEOUT_MS,
        },
      },
      {
        extends: true,
        test: {
          name: 'browser',
          setupFiles: [seedProperties],
          include: ['src/**/*.browser.test.{ts,tsx}'],
          exclude: leftOut,
          testTimeout: TEST_TIMEOUT_MS,
          hookTimeout: TEST_TIMEOUT_MS,
          // One page after the other: they share the CPU with the software WebGPU adapter.
          fileParallelism: false,
          // Windows may reserve ports from 49152 on, where Vitest's default lies.
          api: { port: 43_315 },
          browser: {
            enabled: true,
            headless: true,
            screenshotFailures: false,
            provider: playwright({
              launchOptions: {
                executablePath: findChromium() ?? undefined,
                args: process.env.TABSWARM_REAL_GPU ? gpuFlags() : chromiumFlags,
              },
            }),
            instances: [{ browser: 'chromium' }],
          },
        },
        optimizeDeps: {
          include: [
            ...workerPackages,
            '@noble/hashes/hmac.js',
            'zod',
            'fast-check',
            'peerjs',
            'file-selector',
            ...reactPackages,
          ],
        },
      },
    ],
  },
})
