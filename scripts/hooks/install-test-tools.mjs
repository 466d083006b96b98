// Runs before those npm scripts that load a test tool at once, because `npm start` installs none.
import { runScript, setUp } from '../../setup/index.mjs'

await runScript(() => setUp({ toolsets: ['tests'] }))
