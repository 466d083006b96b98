/**
 * The layout of `src` (docs/internals/architecture.md). In every list below, a folder may import
 * only the folders before it.
 */
const tests = '[.](test|fixture)[.]tsx?$'
const formats = '^src/engine/base/(codes|low-rank|message)[.]ts$'

const floors = ['engine', 'p2p', 'cluster', 'library', '(app|cli)']
const engine = [
  ...[
    'base',
    'text',
    'topology',
    'data',
    'models',
    'modalities',
    'plan',
    'compression',
    'backends',
  ],
  ...['rules', 'optimizers', 'algorithms', 'protection', 'settings', 'selection', 'trainer'],
]
const p2p = ['wire', 'exchange', '(memory|connection|room)']
const app = [
  'base',
  'record',
  'lab',
  'dashboard',
  'lessons',
  'front',
  'papers',
  'session',
  'shell',
  'api',
]
const extras = ['own-data', 'models', 'experiments', '(classroom|measure)']

/**
 * These put the core and the extras together: the page, the command, their threads, and the
 * library's public functions.
 */
const entryPoints = [
  '^src/app/(main[.]tsx|thread[.]ts|library/)',
  '^src/cli/(main|library|tabs/open-cluster|threads/simulation-thread|worker/training-thread)[.]ts$',
  '^src/library/api/',
]

/**
 * These are declared by a workspace, where dependency-cruiser does not look. `npm start` does not
 * install them.
 */
const toolsetPackages = ['tests', 'manual', 'webgpu']
  .flatMap((toolset) => Object.keys(require(`./toolsets/${toolset}/package.json`).devDependencies))
  .map((name) => `(^|node_modules/)${name}(/|$)`)

const forbid = (name, from, to) => ({ name, severity: 'error', from, to })
const inOrder = (parent, folders) =>
  folders
    .slice(0, -1)
    .map((folder, i) =>
      forbid(
        `order-of-${parent.replaceAll('/', '-')}`,
        { path: `^${parent}/${folder}/`, pathNot: tests },
        { path: `^${parent}/(${folders.slice(i + 1).join('|')})/` },
      ),
    )

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...inOrder('src', floors),
    ...inOrder('src/engine', engine),
    ...inOrder('src/p2p', p2p),
    ...inOrder('src/app', app),
    ...inOrder('src/extras', extras),
    forbid(
      'core-without-extras',
      { path: '^src/(?!extras/)', pathNot: [tests, ...entryPoints] },
      { path: '^src/extras/' },
    ),
    forbid(
      'extras-through-the-api-of-app',
      { path: '^src/extras/', pathNot: tests },
      { path: '^src/app/', pathNot: ['^src/app/api/', '[.]css$'] },
    ),
    forbid(
      'nobody-imports-entry-points',
      { path: '^src/(?!extras/)', pathNot: [tests, ...entryPoints] },
      { path: entryPoints },
    ),
    forbid(
      'lists-only-for-entry-points',
      { path: '^src/extras/[^/]+/', pathNot: tests },
      { path: '^src/extras/[^/]+$' },
    ),
    // A new folder needs its place in the order. A file that took another one from the engine's
    // index would hide a cycle.
    forbid(
      'engine-has-only-ordered-folders',
      { path: '^src/engine/' },
      { path: `^src/engine/(?!(${engine.join('|')})/)[^/]+/` },
    ),
    forbid(
      'engine-not-through-its-index',
      { path: '^src/engine/', pathNot: tests },
      { path: '^src/engine/index[.]ts$' },
    ),
    // Only the formats of messages belong to both, because kernels write what the wire carries.
    forbid(
      'p2p-takes-only-types-of-engine',
      { path: '^src/p2p/', pathNot: tests },
      { path: '^src/engine/', pathNot: formats, dependencyTypesNot: ['type-only'] },
    ),
    forbid(
      'app-and-cli-apart',
      { path: '^src/(app|cli)/' },
      { path: '^src/(app|cli)/', pathNot: '^src/$1/' },
    ),
    forbid(
      'floors-through-their-index',
      { path: '^src/([^/]+)/', pathNot: [tests, '^src/library/api/'] },
      {
        path: '^src/(engine|p2p|cluster|library)/',
        pathNot: ['^src/$1/', '^src/[^/]+/index[.]ts$', '^src/library/api/', '[.]d[.]ts$', formats],
      },
    ),
    forbid('product-without-scripts', { path: '^src/', pathNot: tests }, { path: '^scripts/' }),
    forbid('setup-below-everything', { path: '^setup/' }, { path: '^(src|scripts)/' }),
    // Imports of types count too.
    forbid('no-cycles', {}, { circular: true }),
    forbid('no-orphans', { orphan: true, pathNot: ['[.]d[.]m?ts$', tests, '^e2e/'] }, {}),
    // This entry imports the package by its own name, which dependency-cruiser takes for an
    // undeclared one.
    forbid(
      'only-declared-packages',
      { pathNot: '^scripts/library[.]mjs$' },
      {
        dependencyTypes: ['npm-no-pkg', 'npm-unknown', 'unknown', 'undetermined'],
        pathNot: toolsetPackages,
      },
    ),
    forbid(
      'product-without-toolsets',
      { path: '^src/', pathNot: tests },
      { path: toolsetPackages, dependencyTypesNot: ['type-only', 'type-import'] },
    ),
    forbid('product-without-test-code', { path: '^src/', pathNot: tests }, { path: tests }),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'require', 'node', 'default', 'types'],
    },
  },
}
