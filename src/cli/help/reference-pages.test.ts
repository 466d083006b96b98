import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, it } from 'vitest'
import { referencePages } from '../../../scripts/tools/reference/pages.ts'
import { commandExtras } from '../../extras/commands.ts'
import { labProgram } from '../program.ts'
import { projectFolder } from '../system/paths.ts'
import { commandsBelow, examplesOf, namesOf } from './examples.ts'

it.each(Object.entries(referencePages(commandExtras)))(
  '%s is what scripts/tools/reference.mts writes',
  async (file, text) => {
    expect(await readFile(path.join(projectFolder, file), 'utf8')).toBe(text)
  },
)

it.each(commandsBelow(labProgram(commandExtras)).map(namesOf))(
  'lab %s has examples, which the command line accepts',
  { tags: 'long' },
  (names) => {
    const command = commandsBelow(labProgram(commandExtras)).find((one) => namesOf(one) === names)
    const examples = command ? examplesOf(command, commandExtras) : []
    expect(examples).not.toEqual([])
    for (const [line] of examples) {
      const program = labProgram(commandExtras)
      const called: string[] = []
      for (const one of commandsBelow(program))
        one.exitOverride().action(() => void called.push(namesOf(one)))
      program.parse(line.split(' '), { from: 'user' })
      expect(called, line).toEqual([expect.stringMatching(`^${names}`)])
    }
  },
)
