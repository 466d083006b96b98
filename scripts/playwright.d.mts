export * from '../src/library/playwright.js'
