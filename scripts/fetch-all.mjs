// `npm run fetch-all`: gets everything that the lab would get on first use, for a classroom without
// internet. Further data sets may be named, as in `npm run fetch-all mnist`.
import { spawnSync } from 'node:child_process'
import { inProject } from '../setup/files.mjs'
import { runScript, SetupError, setUp } from '../setup/index.mjs'
import { allToolsets } from '../setup/packages.mjs'

await runScript(async () => {
  await setUp({ toolsets: allToolsets, build: true, manual: true })
  const missing = []
  for (const name of new Set([
    'cifar10',
    'cifar100',
    'speeches',
    'backbone',
    ...process.argv.slice(2),
  ])) {
    const { status } = spawnSync(
      process.execPath,
      [inProject('scripts/lab.mjs'), 'datasets', name],
      { stdio: 'inherit' },
    )
    if (status !== 0) missing.push(name)
  }
  await setUp({ chromium: true }).catch((error) => {
    console.error(error.message)
    missing.push('Chromium')
  })
  if (missing.length > 0)
    throw new SetupError(
      `Still missing: ${missing.join(', ')}. The reasons stand above; everything else is ready.`,
    )
  console.log('Everything is here, and the lab works without internet.')
})
