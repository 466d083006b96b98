import { expect, it } from 'vitest'
import { createDatasetsCommand } from './datasets.ts'

it.each([['--force'], ['--from', '/tmp']])(
  'refuses %s with the speeches, which come with the lab',
  async (...flags) => {
    await expect(
      createDatasetsCommand().parseAsync(['speeches', ...flags], { from: 'user' }),
    ).rejects.toThrow(`${flags[0]}: does not go with speeches`)
  },
)
