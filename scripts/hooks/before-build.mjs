// Runs before `npm run build`, so that this also works in a fresh clone, which has no packages and
// no kernels.
import { runScript, setUp } from '../../setup/index.mjs'

await runScript(() => setUp())
