import { expect, it } from 'vitest'
import { algorithms } from './index.ts'

it('lists every method of this folder, and each is in the file that is named like its id, unless it is a preset', () => {
  const files = import.meta.glob<object>(['./*.ts', '!./*.test.ts', '!./*.fixture.ts'], {
    eager: true,
  })
  const inFolder = Object.entries(files).flatMap(([file, exports]) =>
    Object.values(exports).flatMap((value) =>
      value?.bytesPerStep === undefined ? [] : [`${value.id} in ${file}`],
    ),
  )
  expect(
    algorithms
      .map(({ id, ownOptimizer }) => `${id} in ./${ownOptimizer ? 'muon-presets' : id}.ts`)
      .sort(),
  ).toEqual(inFolder.sort())
})
