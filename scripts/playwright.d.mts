import type { LabAutomation } from '../src/library/result-types.d.ts'

export * from '../src/library/playwright.js'

// The lab's own code declares this with the types of its source, so tsconfig.json leaves this file out.
declare global {
  interface Window {
    /** absent while the page loads */
    lab: LabAutomation
  }
}
