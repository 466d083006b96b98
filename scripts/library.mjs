// What `import … from 'tabswarm'` gives in Node: the package's bundle, or in a checkout one of the current sources.
import { load } from './run-lab.mjs'

export const { simulate, join, loadModel, ConfigError } = await load('library')
