import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it } from 'vitest'
import { referencePages } from '../../../scripts/tools/reference/pages.ts'
import { RESULT_TYPES_FILE, resultTypes } from '../../../scripts/tools/reference/result-types.ts'
import { commandExtras } from '../../extras/commands.ts'
import { createLabProgram } from '../program.ts'
import { projectFolder } from '../system/paths.ts'
import { getCommandPath, listCommandExamples, listSubcommands } from './examples.ts'

it.each(Object.entries(referencePages(commandExtras)))(
  '%s is what scripts/tools/reference.mts writes',
  async (file, text) => {
    expect(await readFile(path.join(projectFolder, file), 'utf8')).toBe(text)
  },
)

it('the package’s types of results are what scripts/tools/reference.mts writes', {
  tags: 'long',
}, async () => {
  expect(await readFile(path.join(projectFolder, RESULT_TYPES_FILE), 'utf8')).toBe(resultTypes())
})

it.each(listSubcommands(createLabProgram(commandExtras)).map(getCommandPath))(
  'lab %s has examples, which the command line accepts',
  { tags: 'long' },
  (names) => {
    const command = listSubcommands(createLabProgram(commandExtras)).find(
      (one) => getCommandPath(one) === names,
    )
    const examples = command ? listCommandExamples(command, commandExtras) : []
    expect(examples).not.toEqual([])
    for (const [line] of examples) {
      const program = createLabProgram(commandExtras)
      const called: string[] = []
      for (const one of listSubcommands(program))
        one.exitOverride().action(() => void called.push(getCommandPath(one)))
      program.parse(line.split(' '), { from: 'user' })
      expect(called, line).toEqual([expect.stringMatching(`^${names}`)])
    }
  },
)
