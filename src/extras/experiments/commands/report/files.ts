import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { type RunConfig, readPastConfig } from '../../../../engine/index.ts'
import { readSweepSummary, SweepSummaryError } from '../../sweep/sweep-summary.ts'
import { buildReport, type ReportedSweep } from './page.ts'

/** Only the text between these two lines is replaced. The rest of the page is written by hand. */
const BEGIN_MARKER = '<!-- lab report writes what follows -->'
const END_MARKER = '<!-- lab report has written until here -->'
const FIGURES_FOLDER = 'figures'

/**
 * Reads the sweep in a folder. If there is none, reads the sweeps in its subfolders and JSON files.
 * @throws SweepSummaryError if it finds no sweep
 */
export async function readSweepResults(folder: string): Promise<ReportedSweep[]> {
  const sweepInFolder = await readOneSweep(folder)
  if (sweepInFolder) return [sweepInFolder]
  const names = await readdir(folder).catch(() => [])
  const sweeps = (
    await Promise.all(names.sort().map((name) => readOneSweep(path.join(folder, name))))
  ).filter((sweep) => sweep !== null)
  if (sweeps.length > 0) return sweeps
  throw new SweepSummaryError(
    `got ${JSON.stringify(folder)}; expected the folder of a sweep, or one with such folders in it`,
  )
}

/** @param location a folder, or a file like those of `lab paper --known` */
async function readOneSweep(location: string): Promise<ReportedSweep | null> {
  const isFile = location.endsWith('.json')
  const folder = isFile ? path.dirname(location) : location
  const text = await readFile(isFile ? location : path.join(folder, 'summary.json'), 'utf8').catch(
    () => null,
  )
  if (text === null) return null
  const summary = readSweepSummary(text)
  const results = summary.runs.filter(({ purpose }) => purpose === 'result')
  const configs = new Map<string, RunConfig>()
  for (const { key } of results) {
    const config = await readFile(path.join(folder, 'runs', key, 'config.json'), 'utf8').catch(
      () => null,
    )
    if (config !== null) configs.set(key, readPastConfig(JSON.parse(config)))
  }
  return { summary, configs }
}

/** Writes the page, and its figures to a folder beside it. */
export async function writeReport(
  file: string,
  sweeps: readonly ReportedSweep[],
  withRows = true,
): Promise<void> {
  const { page, figures } = buildReport(sweeps, FIGURES_FOLDER, withRows)
  const folder = path.join(path.dirname(file), FIGURES_FOLDER)
  await mkdir(folder, { recursive: true })
  for (const [name, svg] of figures) await writeFile(path.join(folder, name), svg)
  const oldPage = await readFile(file, 'utf8').catch(
    () => `# Results\n\n${BEGIN_MARKER}\n${END_MARKER}\n`,
  )
  const [begin, end] = [oldPage.indexOf(BEGIN_MARKER), oldPage.indexOf(END_MARKER)]
  // A page without the two markers keeps all its text, and the report is appended.
  const [head, tail] =
    begin < 0 || end < begin
      ? [`${oldPage.trimEnd()}\n\n`, '\n']
      : [oldPage.slice(0, begin), oldPage.slice(end + END_MARKER.length)]
  await writeFile(file, `${head}${BEGIN_MARKER}\n\n${page}\n\n${END_MARKER}${tail}`)
}
