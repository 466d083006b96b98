import { expect, it } from 'vitest'
import { algorithms } from './index.ts'

it('lists every algorithm of this folder, each in the file named after its id, unless it is a preset', () => {
  const files = import.meta.glob<object>(['./*.ts', '!./*.test.ts', '!./*.fixture.ts'], {
    eager: true,
  })
  const inFolder = Object.entries(files).flatMap(([file, exports]) =>
    Object.values(exports).flatMap((value) =>
      value?.whatIsSent === undefined ? [] : [`${value.id} in ${file}`],
    ),
  )
  expect(
    algorithms
      .map(({ id, ownOptimizer }) => `${id} in ./${ownOptimizer ? 'muon-presets' : id}.ts`)
      .sort(),
  ).toEqual(inFolder.sort())
})
