import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { projectFolder } from '../../../cli/system/paths.ts'
import { ConfigError, getErrorMessage } from '../../../engine/index.ts'

const FILE = 'tabswarm_export.py'

export const exporterCommand = (): Command =>
  new Command('exporter')
    .description(`Write ${FILE}, with which PyTorch exports a model for the lab`)
    .option('--out <folder>', 'folder for the file', '.')
    .action(async ({ out }: { out: string }) => {
      const [target, source] = [
        path.resolve(out, FILE),
        await readFile(path.join(projectFolder, 'src/extras/models', FILE), 'utf8'),
      ]
      if (source !== (await readFile(target, 'utf8').catch(() => null)))
        await writeFile(target, source, { flag: 'wx' }).catch((error: unknown) => {
          throw new ConfigError([
            {
              field: '--out',
              message: `got ${out}; allowed: a folder without another ${FILE} (${getErrorMessage(error)})`,
            },
          ])
        })
      process.stdout.write(
        `${target}\n\n    from tabswarm_export import export\n    export(model.train(), x, "model.onnx")\n`,
      )
    })
