import { defineConfig } from '@playwright/test'
import { chromiumFlags, findChromium, gpuFlags } from './setup/chromium.mjs'
import { placeFor } from './setup/places.mjs'

export default defineConfig({
  testDir: 'e2e',
  globalSetup: './scripts/test/before-playwright.mjs',
  outputDir: placeFor('test-results'),
  // A test that passes only the second time is a failing test.
  retries: 0,
  workers: 2,
  fullyParallel: true,
  forbidOnly: Boolean(process.env.CI),
  timeout: 10 * 60_000,
  // Opening a page takes a second, but ten times as long or more on a machine that is busy with
  // others.
  expect: { timeout: 60_000 },
  reporter: 'list',
  use: {
    actionTimeout: 60_000,
    navigationTimeout: 60_000,
    launchOptions: {
      executablePath: findChromium() ?? undefined,
      args: [
        ...(process.env.TABSWARM_REAL_GPU ? gpuFlags() : chromiumFlags),
        // Another name of this computer, as other devices have.
        '--host-resolver-rules=MAP lab.test 127.0.0.1',
        // A camera that shows a green picture that moves. Only tests with the permission can use
        // it.
        '--use-fake-device-for-media-stream',
      ],
    },
    // Animations take the CPU from the tabs that train. newcomer.spec.ts and pull.spec.ts have
    // them.
    contextOptions: { reducedMotion: 'reduce' },
    screenshot: 'only-on-failure',
    trace: 'off',
  },
  projects: [{ name: 'chromium', use: { browserName: 'chromium' } }],
})
