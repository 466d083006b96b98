import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const project = fileURLToPath(new URL('../..', import.meta.url))

it('the linter refuses functions whose last bits differ between browsers, where workers must agree', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-lint-'))
  try {
    for (const file of [
      'biome.json',
      'scripts/tools/exact-math.grit',
      'scripts/tools/named-actions.grit',
    ])
      cpSync(path.join(project, file), path.join(folder, file))
    const code = [
      'Math.log(x)',
      '[x].map(Math.atan2)',
      'x ** 0.5',
      'Math.sqrt(x)',
      'Math.max(x, 1)',
      '2 ** 20',
    ]
    for (const file of [
      'src/engine/new.ts',
      'src/engine/new.test.ts',
      'src/app/new.ts',
      'src/extras/own-data/pipeline/new.ts',
    ]) {
      mkdirSync(path.dirname(path.join(folder, file)), { recursive: true })
      writeFileSync(
        path.join(folder, file),
        code.map((value, i) => `export const f${i} = (x: number) => ${value}\n`).join(''),
      )
    }
    const biome = path.join(project, 'node_modules/@biomejs/biome/bin/biome')
    const { stdout } = spawnSync(process.execPath, [biome, 'lint', '--reporter=github'], {
      cwd: folder,
      encoding: 'utf8',
    })
    const refused = stdout
      .split('\n')
      .filter((line) => line.includes('differ between browsers, and workers must agree'))
    expect(refused.map((line) => /(src.*?),line=(\d+)/.exec(line)?.slice(1)).sort()).toEqual(
      ['src/engine/new.ts', 'src/extras/own-data/pipeline/new.ts'].flatMap((file) =>
        [1, 2, 3].map((line) => [file, `${line}`]),
      ),
    )
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})
