import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { writeOutput } from '../../../../cli/system/write-output.ts'
import { type RunConfig, readPastConfig } from '../../../../engine/index.ts'
import { readSweepSummary, SweepSummaryError } from '../../sweep/sweep-summary.ts'
import { buildReport, type ReportedSweep } from './page.ts'

/** Only the text between these two lines is replaced. The rest of the page is written by hand. */
const BEGIN_MARKER = '<!-- lab report writes what follows -->'
const END_MARKER = '<!-- lab report has written until here -->'
const FIGURES_FOLDER = 'figures'
const FIGURE_LINK_PATTERN = /\(figures\/.*\.svg\)$/gm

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
  const file = isFile ? location : path.join(folder, 'summary.json')
  const text = await readFile(file, 'utf8').catch(() => null)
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
  return { file, summary, configs }
}

/** Writes the page, and its figures to a folder beside it. */
export async function writeReport(
  file: string,
  sweeps: readonly ReportedSweep[],
  withRows = true,
): Promise<void> {
  const { page, figures } = buildReport(sweeps, FIGURES_FOLDER, withRows)
  const folder = path.dirname(file)
  const inputs = sweeps.map((sweep) => sweep.file)
  // Only a report of the same sweeps on the same page is brought up to date.
  const origin = JSON.stringify([
    path.basename(file),
    inputs.map((input) => path.relative(folder, input)),
  ])
  const links = new Map<string, string>()
  for (const [name, svg] of figures) {
    const figureFile = await writeOutput(path.join(folder, FIGURES_FOLDER, name), svg, {
      origin: `${origin} ${name}`,
      ifTaken: 'number-file',
    })
    links.set(`(${FIGURES_FOLDER}/${name})`, `(${FIGURES_FOLDER}/${path.basename(figureFile)})`)
  }
  const report = page.replace(FIGURE_LINK_PATTERN, (link) => links.get(link) ?? link)
  const { head, tail } = splitPage(await readFile(file, 'utf8').catch(() => '# Results'))
  await writeOutput(file, `${head}${BEGIN_MARKER}\n\n${report}\n\n${END_MARKER}${tail}`, {
    inputs,
    origin: `${origin} ${withRows}`,
    // A file that is not in UTF-8 was read with losses, so all of it must be kept.
    selectReplacedPart: (text) => (text.includes('\uFFFD') ? text : splitPage(text).report),
  })
}

/** A page without the two markers keeps all its text, and the report is appended. */
function splitPage(page: string): { head: string; report: string; tail: string } {
  const [begin, end] = [page.indexOf(BEGIN_MARKER), page.indexOf(END_MARKER)]
  if (begin < 0 || end < begin) return { head: `${page.trimEnd()}\n\n`, report: '', tail: '\n' }
  return {
    head: page.slice(0, begin),
    report: page.slice(begin + BEGIN_MARKER.length, end).trim(),
    tail: page.slice(end + END_MARKER.length),
  }
}
