import { createReadStream, existsSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { findMetricsFile, readMetricEvents } from '../../../cli/runs/read-metrics.ts'
import { quoteShellWord } from '../../../cli/system/paths.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'
import { ConfigError } from '../../../engine/index.ts'
import {
  generateTensorboardRecords,
  nameTensorboardFolders,
  TENSORBOARD_EVENT_FILE,
} from '../../../library/index.ts'
import { nameMethod } from '../figures/methods.ts'
import { readSweepSummary } from '../sweep/sweep-summary.ts'

/**
 * Writes the events of a run, or of all finished runs of a sweep, each into a folder of its own.
 * @throws ConfigError, WriteError
 */
export async function writeTensorBoard(sourcePath: string, outputFolder: string): Promise<void> {
  const runs = await listMetricFiles(sourcePath)
  const folders = nameTensorboardFolders(runs.map(({ name }) => name)).map((name) =>
    path.join(outputFolder, name),
  )
  for (const [i, { file }] of runs.entries()) {
    // This also checks the whole file before anything is written.
    let durationSeconds = 0
    for await (const event of readMetricEvents(file, 'lab export'))
      if (event.type === 'step') durationSeconds = event.seconds
    // The file was last written when the run ended.
    const startTimeSeconds = (await stat(file)).mtimeMs / 1_000 - durationSeconds
    // TensorBoard mixes all event files of a folder, so another run needs another folder.
    const eventFile = await writeOutput(
      path.join(folders[i], TENSORBOARD_EVENT_FILE),
      generateTensorboardRecords(readMetricEvents(file, 'lab export'), startTimeSeconds),
      { origin: await readHeaderLine(file), ifTaken: 'number-folder' },
    )
    process.stderr.write(`${i + 1} of ${runs.length}: ${path.dirname(eventFile)}\n`)
  }
  process.stderr.write(`to look at it: tensorboard --logdir ${quoteShellWord(outputFolder)}\n`)
}

/** The first line of a run's metrics has its id and its settings. */
async function readHeaderLine(metricsFile: string): Promise<string | undefined> {
  const input = createReadStream(metricsFile)
  for await (const line of createInterface({ input })) {
    input.destroy()
    return line
  }
}

/** Lists the metrics files at a path: one for a run, or one for each finished run of a sweep. */
async function listMetricFiles(sourcePath: string): Promise<{ name: string; file: string }[]> {
  const [summaryPath, runsFolder] = ['summary.json', 'runs'].map((name) =>
    path.join(sourcePath, name),
  )
  if (!existsSync(summaryPath) || !existsSync(runsFolder)) {
    const file = await findMetricsFile(sourcePath)
    const { dir, name } = path.parse(path.resolve(file))
    return [{ name: name === 'metrics' ? path.basename(dir) : name, file }]
  }
  const runs = readSweepSummary(await readFile(summaryPath, 'utf8')).runs.filter(
    ({ status }) => status === 'finished',
  )
  if (runs.length === 0)
    throw new ConfigError([
      {
        field: 'lab export',
        message: `got ${JSON.stringify(sourcePath)}; allowed: a sweep with a finished run`,
      },
    ])
  return runs.map(({ key, purpose, settings }) => ({
    name: `${purpose === 'trial' ? 'trial ' : ''}${nameMethod(settings)}`,
    file: path.join(runsFolder, path.basename(key), 'metrics.jsonl'),
  }))
}
