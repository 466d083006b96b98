import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const project = fileURLToPath(new URL('../..', import.meta.url))

/** Lints files in which each line has one of these expressions, and lists where a message appears. */
function findRefusals(files, expressions, message) {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-lint-'))
  try {
    const { plugins } = JSON.parse(readFileSync(path.join(project, 'biome.json'), 'utf8'))
    for (const file of ['biome.json', ...plugins.map((plugin) => plugin.path)])
      cpSync(path.join(project, file), path.join(folder, file))
    for (const file of files) {
      mkdirSync(path.dirname(path.join(folder, file)), { recursive: true })
      writeFileSync(
        path.join(folder, file),
        expressions.map((value, i) => `export const f${i} = (x) => ${value}\n`).join(''),
      )
    }
    const biome = path.join(project, 'node_modules/@biomejs/biome/bin/biome')
    const { stdout } = spawnSync(process.execPath, [biome, 'lint', '--reporter=github'], {
      cwd: folder,
      encoding: 'utf8',
    })
    const refused = stdout.split('\n').filter((line) => line.includes(message))
    return refused.map((line) => /(src.*?),line=(\d+)/.exec(line)?.slice(1)).sort()
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

it('the linter refuses functions whose last bits differ between browsers, where workers must agree', () => {
  const checked = ['src/engine/new.ts', 'src/extras/own-data/pipeline/new.ts']
  const refusals = findRefusals(
    [...checked, 'src/engine/new.test.ts', 'src/app/new.ts'],
    ['Math.log(x)', '[x].map(Math.atan2)', 'x ** 0.5', 'Math.sqrt(x)', 'Math.max(x, 1)', '2 ** 20'],
    'differ between browsers, and workers must agree',
  )
  expect(refusals).toEqual(checked.flatMap((file) => [1, 2, 3].map((line) => [file, `${line}`])))
})

it('the linter refuses handlers that swallow their error', () => {
  const refusals = findRefusals(
    ['src/app/new.ts', 'src/app/new.test.ts'],
    [
      'x.catch(() => {})',
      'x.then(String, () => undefined)',
      "x.on('error', (_error) => {})",
      'x.catch(() => null)',
      'x.then(() => {})',
    ],
    'swallows its error',
  )
  expect(refusals).toEqual([1, 2, 3].map((line) => ['src/app/new.ts', `${line}`]))
})

it('the linter refuses commands that write a file directly', () => {
  const checked = ['src/cli/commands/new.ts', 'src/extras/models/commands/new.ts']
  const refusals = findRefusals(
    [...checked, 'src/cli/commands/new.test.ts'],
    [
      "writeFile(x, '')",
      "fs.writeFileSync(x, '')",
      "writeFile(x, '', { flag: 'wx' })",
      "writeOutput(x, '')",
    ],
    'This can destroy a file',
  )
  expect(refusals).toEqual(checked.flatMap((file) => [1, 2].map((line) => [file, `${line}`])))
})

it('the linter refuses writes to the page’s store outside of its actions', () => {
  const checked = ['src/app/session/new.ts', 'src/extras/classroom/new.ts']
  const refusals = findRefusals(
    [...checked, 'src/app/lab/page-actions.ts', 'src/app/lab/store.ts', 'src/app/new.test.ts'],
    ['useLab.setState(x)', 'useLab.getState()'],
    'changes only through named actions',
  )
  expect(refusals).toEqual(checked.map((file) => [file, '1']))
})
