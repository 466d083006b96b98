import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { type RunConfig, readPastConfig } from '../../../../engine/index.ts'
import { readSweepSummary, SweepSummaryError } from '../../sweep/sweep-summary.ts'
import { type ReportedSweep, reportOf } from './page.ts'

/** Only the text between these two lines is replaced. The rest of the page is written by hand. */
const [BEGIN, END] = [
  '<!-- lab report writes what follows -->',
  '<!-- lab report has written until here -->',
]
const FIGURES = 'figures'

/**
 * Reads the sweep in a folder, or else those in its subfolders and small summaries.
 * @throws SweepSummaryError if there is none
 */
export async function sweepsIn(folder: string): Promise<ReportedSweep[]> {
  const own = await sweepIn(folder)
  if (own) return [own]
  const names = await readdir(folder).catch(() => [])
  const sweeps = (
    await Promise.all(names.sort().map((name) => sweepIn(path.join(folder, name))))
  ).filter((sweep) => sweep !== null)
  if (sweeps.length > 0) return sweeps
  throw new SweepSummaryError(
    `got ${JSON.stringify(folder)}; expected the folder of a sweep, or one with such folders in it`,
  )
}

/** @param place a folder, or a file like those of `lab paper --known` */
async function sweepIn(place: string): Promise<ReportedSweep | null> {
  const isFile = place.endsWith('.json')
  const folder = isFile ? path.dirname(place) : place
  const text = await readFile(isFile ? place : path.join(folder, 'summary.json'), 'utf8').catch(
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
  rows = true,
): Promise<void> {
  const { page, figures } = reportOf(sweeps, FIGURES, rows)
  const folder = path.join(path.dirname(file), FIGURES)
  await mkdir(folder, { recursive: true })
  for (const [name, svg] of figures) await writeFile(path.join(folder, name), svg)
  const before = await readFile(file, 'utf8').catch(() => `# Results\n\n${BEGIN}\n${END}\n`)
  const [begin, end] = [before.indexOf(BEGIN), before.indexOf(END)]
  const [head, tail] =
    begin < 0 || end < begin
      ? [`${before.trimEnd()}\n\n`, '\n']
      : [before.slice(0, begin), before.slice(end + END.length)]
  await writeFile(file, `${head}${BEGIN}\n\n${page}\n\n${END}${tail}`)
}
