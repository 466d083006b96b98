// Lets `npx playwright test` work in a fresh clone, and after a change to the sources. Under
// `npm test`, everything is ready already.
import { setUp } from '../../setup/index.mjs'

export default async function prepareScenarios() {
  await setUp({ build: true, chromium: true, speeches: true })
}
