// What `import … from 'tabswarm'` gives in Node: the package's bundle, or in a checkout one of the
// current sources.

// Next.js bundles this file for its server. The rest must stay in the package, beside its threads
// and kernels, so bundlers are told to skip it.
const { load } = await import(/* webpackIgnore: true */ 'tabswarm/scripts/run-lab.mjs')

export const { simulate, join, loadModel, ConfigError } = await load('library')
