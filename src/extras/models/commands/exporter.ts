import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { projectFolder } from '../../../cli/system/paths.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'

const SCRIPT_NAME = 'tabswarm_export.py'

export const createExporterCommand = (): Command =>
  new Command('exporter')
    .description(`Write ${SCRIPT_NAME}, with which PyTorch exports a model for the lab`)
    .option('--out <folder>', 'folder for the file', '.')
    .action(async ({ out }: { out: string }) => {
      const target = path.resolve(out, SCRIPT_NAME)
      const source = await readFile(
        path.join(projectFolder, 'src/extras/models', SCRIPT_NAME),
        'utf8',
      )
      await writeOutput(target, source, { ifTaken: 'refuse' })
      process.stdout.write(
        `${target}\n\n    from tabswarm_export import export\n    export(model.train(), x, "model.onnx")\n`,
      )
    })
