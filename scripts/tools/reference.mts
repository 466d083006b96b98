// Writes the manual's reference of commands and settings, and the package's types: npx
// tsx scripts/tools/reference.mts
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { commandExtras } from '../../src/extras/commands.ts'
import { referencePages } from './reference/pages.ts'
import { RESULT_TYPES_FILE, resultTypes } from './reference/result-types.ts'

const files = { ...referencePages(commandExtras), [RESULT_TYPES_FILE]: resultTypes() }
for (const [file, text] of Object.entries(files))
  await writeFile(path.join(projectFolder, file), text)
