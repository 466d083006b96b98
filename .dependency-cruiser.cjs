/** Four floors, arrows only downwards: `app` and `cli`, then `cluster`, then `p2p`, then `engine`. `form` lies beside the middle ones, and `export`, `sweep` and `library` below the upper two. */
const tests = '[.]test[.]tsx?$'
const codes = '^src/engine/compression/codes[.]ts$'

/** The folders of `app`, each of which needs only those before it. `main.tsx` and `pages` put them together. */
const appFloors = ['base', 'record', 'lab', 'dashboard', 'lessons', 'own-data', 'front', 'session', 'shell', 'pages']

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    ...appFloors.slice(0, -1).map((floor, i) => ({
      name: `app-${floor}-stays-below`,
      severity: 'error',
      from: { path: `^src/app/${floor}/`, pathNot: tests },
      to: { path: `^src/app/(${appFloors.slice(i + 1).join('|')})/` },
    })),
    {
      name: 'engine-imports-nobody',
      severity: 'error',
      comment: 'The science knows nothing of the other floors.',
      from: { path: '^src/engine/' },
      to: { path: '^src/(p2p|cluster|form|export|sweep|library|app|cli)/' },
    },
    {
      name: 'form-needs-only-the-engine',
      severity: 'error',
      from: { path: '^src/library/form/' },
      to: { path: '^src/(p2p|cluster|export|sweep|library|app|cli)/' },
    },
    {
      name: 'p2p-stays-below',
      severity: 'error',
      from: { path: '^src/p2p/' },
      to: { path: '^src/(cluster|form|export|sweep|library|app|cli)/' },
    },
    {
      name: 'p2p-takes-only-types-of-engine',
      severity: 'error',
      from: { path: '^src/p2p/', pathNot: tests },
      comment: 'Only the format of quantized values belongs to both, because kernels write what the wire carries.',
      to: { path: '^src/engine/', pathNot: codes, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'wire-carries-the-rest',
      severity: 'error',
      comment: 'Within p2p: bytes know nothing of rounds, and rounds nothing of what carries them.',
      from: { path: '^src/p2p/wire/', pathNot: tests },
      to: { path: '^src/p2p/(exchange|memory|connection|room)/' },
    },
    {
      name: 'rounds-over-any-transport',
      severity: 'error',
      from: { path: '^src/p2p/exchange/', pathNot: tests },
      to: { path: '^src/p2p/(memory|connection|room)/' },
    },
    {
      name: 'cluster-stays-below',
      severity: 'error',
      from: { path: '^src/cluster/' },
      to: { path: '^src/(form|export|sweep|library|app|cli)/' },
    },
    {
      name: 'export-and-library-stay-below',
      severity: 'error',
      from: { path: '^src/(export|sweep|library)/', pathNot: tests },
      to: { path: '^src/(app|cli)/' },
    },
    {
      name: 'app-and-cli-apart',
      severity: 'error',
      from: { path: '^src/(app|cli)/' },
      to: { path: '^src/(app|cli)/', pathNot: '^src/$1/' },
    },
    {
      name: 'front-doors-only',
      severity: 'error',
      comment: 'A floor is entered through its index.ts, or that of one of its folders.',
      from: { path: '^src/([^/]+)/' },
      to: { path: '^src/[^/]+/', pathNot: ['^src/$1/', '/index[.]ts$', '[.]fixture[.]ts$', codes] },
    },
    {
      name: 'no-cycles',
      severity: 'error',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    {
      name: 'no-orphans',
      severity: 'error',
      comment: 'A module that nobody uses is dead code.',
      from: { orphan: true, pathNot: ['[.]d[.]m?ts$', tests, '^e2e/'] },
      to: {},
    },
    {
      name: 'only-declared-packages',
      severity: 'error',
      // This entry imports the package by its own name, which dependency-cruiser takes for an undeclared one.
      from: { pathNot: '^scripts/library[.]mjs$' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown', 'unknown', 'undetermined'] },
    },
    {
      name: 'product-without-test-code',
      severity: 'error',
      from: { path: '^src/', pathNot: tests },
      to: { path: tests },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'require', 'node', 'default', 'types'] },
  },
}
