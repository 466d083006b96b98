import path from 'node:path'
import { Command } from 'commander'
import { isPackage, projectFolder } from '../../../cli/system/paths.ts'
import { readSweepResults, writeReport } from './report/files.ts'

/** `lab report`: writes the results of sweeps as a page in Markdown. */
export function reportCommand(): Command {
  return new Command('report')
    .description(
      'Write a page of results from the folders of sweeps: claims of the papers first, then tables and figures',
    )
    .argument('<folders...>', 'of sweeps, or with such folders in them, as results/paper')
    .option(
      '--out <file>',
      'the page, with its figures beside it; your own text outside the report’s two markers stays',
      isPackage ? 'results.md' : path.join(projectFolder, 'docs/results.md'),
    )
    .option(
      '--no-rows',
      'a short page: leave out the tables with every row of the sweeps, and sentences that repeat a table or a map',
    )
    .action(async (folders: string[], { out, rows }: { out: string; rows: boolean }) => {
      const sweeps = (await Promise.all(folders.map(readSweepResults))).flat()
      await writeReport(out, sweeps, rows)
      process.stderr.write(`${sweeps.length} sweep${sweeps.length === 1 ? '' : 's'} in ${out}\n`)
    })
}
