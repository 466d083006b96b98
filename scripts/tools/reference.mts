// Writes the manual's reference of commands and settings, and the library's types of settings: npx
// tsx scripts/tools/reference.mts
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { commandExtras } from '../../src/extras/commands.ts'
import { referencePages } from './reference/pages.ts'

for (const [file, text] of Object.entries(referencePages(commandExtras)))
  await writeFile(path.join(projectFolder, file), text)
