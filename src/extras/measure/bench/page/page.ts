/*
 * The page that `lab bench` opens in Chromium. Playwright calls its global `bench`.
 */

import { createBenchPort } from './port.ts'

Object.assign(globalThis, { bench: createBenchPort() })
