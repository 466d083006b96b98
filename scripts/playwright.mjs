// What `import … from 'tabswarm/playwright'` gives: the package's bundle, or in a checkout one of
// the current sources.
import { load } from './run-lab.mjs'

export const { openCluster, launch, launchOptions, ConfigError } = await load('playwright')
