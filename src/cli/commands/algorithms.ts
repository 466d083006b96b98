import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { Argument, Command } from 'commander'
import {
  type AlgorithmDefinition,
  algorithms,
  chooseBackend,
  findAlgorithm,
  LabError,
  openBackend,
} from '../../engine/index.ts'
import { renderAlgorithmsPage } from '../algorithms/page.ts'
import { listHyperparameterHelp } from '../flags/flag-help.ts'
import { createNameParser } from '../flags/flag-values.ts'
import { projectFolder } from '../system/paths.ts'
import { resolveDefaultPath } from '../system/user-paths.ts'

/**
 * A reference case is the trajectory of a second implementation of an algorithm. The cases in this
 * folder ship with the lab, and cover time-varying topologies.
 */
const BUNDLED_CASES_FOLDER = 'src/cluster/reference/cases'

const algorithmIds = algorithms.map(({ id }) => id)

interface AlgorithmsFlags {
  markdown?: boolean
  cases: string
}

/** `lab algorithms [ID]`: lists all algorithms, or describes one. */
export function createAlgorithmsCommand(): Command {
  return new Command('algorithms')
    .description(
      'List all algorithms, what each is good for and what it sends, or show one of them with its hyperparameters',
    )
    .addArgument(
      new Argument('[id]', 'one of them')
        .choices(algorithmIds)
        .argParser(createNameParser(algorithmIds)),
    )
    .option('--markdown', 'print docs/reference/algorithms.md, with bytes measured')
    .option(
      '--cases <folder>',
      'more reference cases to mention',
      resolveDefaultPath('../shared/reference/cases'),
    )
    .action(async (id: string | undefined, { markdown, cases: casesFolder }: AlgorithmsFlags) => {
      if (markdown) {
        const idsWithCases = new Set([
          ...(await readCaseAlgorithmIds(casesFolder)),
          ...(await readCaseAlgorithmIds(path.join(projectFolder, BUNDLED_CASES_FOLDER))),
        ])
        const backend = await openBackend(await chooseBackend('simd'))
        process.stdout.write(await renderAlgorithmsPage(backend, idsWithCases))
        return
      }
      const algorithm = id === undefined ? undefined : findAlgorithm(id)
      process.stdout.write(algorithm ? describeAlgorithm(algorithm) : formatAlgorithmList())
    })
}

function formatAlgorithmList(): string {
  const width = Math.max(...algorithmIds.map((id) => id.length))
  const indent = ' '.repeat(width + 2)
  return algorithms
    .map(({ id, title, source, goodFor, whatIsSent }) =>
      [
        `${id.padEnd(width)}  ${title} (${source})`,
        `${indent}${goodFor}.`,
        `${indent}Sent: ${whatIsSent}`,
        '',
      ].join('\n'),
    )
    .join('')
}

function describeAlgorithm({
  id,
  title,
  source,
  reconstructedFrom,
  goodFor,
  whatIsSent,
  topologies,
  timeVaryingTopologyNote,
  staleVectorsNote,
  maxWorkers,
}: AlgorithmDefinition): string {
  const flags = listHyperparameterHelp(id)
  const width = Math.max(...flags.map(([usage]) => usage.length))
  return [
    `${title} (${source})`,
    `${goodFor}.`,
    ...(reconstructedFrom ? [`Reconstructed from ${reconstructedFrom}`] : []),
    whatIsSent,
    ...(topologies ? [`Runs on: ${topologies.names.join(', ')}. ${topologies.reason}`] : []),
    ...(timeVaryingTopologyNote ? [`On time-varying topologies: ${timeVaryingTopologyNote}`] : []),
    ...(staleVectorsNote ? [`With stale vectors: ${staleVectorsNote}`] : []),
    ...(maxWorkers
      ? [`Takes at most ${maxWorkers} ${maxWorkers === 1 ? 'worker' : 'workers'}`]
      : []),
    '',
    `lab simulate --algorithm ${id}${flags.length > 0 ? ', and' : ''}`,
    ...flags.map(([usage, help]) => `  ${usage.padEnd(width)}  ${help}`),
    '',
  ].join('\n')
}

/**
 * Returns the id of the algorithm of each reference case in a folder.
 * @throws LabError `reference`
 */
async function readCaseAlgorithmIds(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch((error: unknown) => {
    throw new LabError(
      'reference',
      `--cases got ${JSON.stringify(folder)}; cannot be read (${error instanceof Error ? error.message : error})`,
    )
  })
  const files = names.filter((name) => name.endsWith('.json'))
  return Promise.all(
    files.map(
      async (name) => JSON.parse(await readFile(path.join(folder, name), 'utf8')).algorithm.id,
    ),
  )
}
