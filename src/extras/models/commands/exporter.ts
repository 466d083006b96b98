import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { projectFolder } from '../../../cli/system/paths.ts'
import { ConfigError, getErrorMessage } from '../../../engine/index.ts'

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
      const existingSource = await readFile(target, 'utf8').catch(() => null)
      // The flag `wx` refuses to overwrite a file that the user may have changed.
      if (source !== existingSource)
        await writeFile(target, source, { flag: 'wx' }).catch((error: unknown) => {
          throw new ConfigError([
            {
              field: '--out',
              message: `got ${out}; allowed: a folder without another ${SCRIPT_NAME} (${getErrorMessage(error)})`,
            },
          ])
        })
      process.stdout.write(
        `${target}\n\n    from tabswarm_export import export\n    export(model.train(), x, "model.onnx")\n`,
      )
    })
