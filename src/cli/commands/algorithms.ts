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
import { algorithmsPage } from '../algorithms/page.ts'
import { hyperparameterHelp } from '../flags/flag-help.ts'
import { parseOneOf } from '../flags/flag-values.ts'
import { projectFolder } from '../system/paths.ts'
import { usualPlace } from '../system/user-paths.ts'

/** The project's own reference cases, for graphs that change from round to round. */
const OWN_CASES = 'src/cluster/reference/cases'

const ids = algorithms.map(({ id }) => id)

interface AlgorithmsFlags {
  markdown?: boolean
  cases: string
}

/** `lab algorithms [ID]`: lists all algorithms, or describes one. */
export function algorithmsCommand(): Command {
  return new Command('algorithms')
    .description(
      'List all algorithms, what each is good for and what it sends, or show one of them with its hyperparameters',
    )
    .addArgument(new Argument('[id]', 'one of them').choices(ids).argParser(parseOneOf(ids)))
    .option('--markdown', 'print docs/reference/algorithms.md, with bytes measured')
    .option(
      '--cases <folder>',
      'more reference cases to mention',
      usualPlace('../shared/reference/cases'),
    )
    .action(async (id: string | undefined, { markdown, cases }: AlgorithmsFlags) => {
      if (markdown) {
        const withCases = new Set([
          ...(await idsWithCases(cases)),
          ...(await idsWithCases(path.join(projectFolder, OWN_CASES))),
        ])
        const backend = await openBackend(await chooseBackend('simd'))
        process.stdout.write(await algorithmsPage(backend, withCases))
        return
      }
      const one = id === undefined ? undefined : findAlgorithm(id)
      process.stdout.write(one ? describe(one) : listing())
    })
}

function listing(): string {
  const width = Math.max(...ids.map((id) => id.length))
  const below = ' '.repeat(width + 2)
  return algorithms
    .map(({ id, title, source, goodFor, whatIsSent }) =>
      [
        `${id.padEnd(width)}  ${title} (${source})`,
        `${below}${goodFor}.`,
        `${below}Sent: ${whatIsSent}`,
        '',
      ].join('\n'),
    )
    .join('')
}

function describe({
  id,
  title,
  source,
  reconstructedFrom,
  goodFor,
  whatIsSent,
  topologies,
  onTimeVaryingTopologies,
  onStaleVectors,
  maxWorkers,
}: AlgorithmDefinition): string {
  const flags = hyperparameterHelp(id)
  const width = Math.max(...flags.map(([usage]) => usage.length))
  return [
    `${title} (${source})`,
    `${goodFor}.`,
    ...(reconstructedFrom ? [`Reconstructed from ${reconstructedFrom}`] : []),
    whatIsSent,
    ...(topologies ? [`Runs on: ${topologies.names.join(', ')}. ${topologies.reason}`] : []),
    ...(onTimeVaryingTopologies ? [`On time-varying topologies: ${onTimeVaryingTopologies}`] : []),
    ...(onStaleVectors ? [`With stale vectors: ${onStaleVectors}`] : []),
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
 * Returns the id of the algorithm of each reference case in a folder. @throws LabError `reference`
 */
async function idsWithCases(folder: string): Promise<string[]> {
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
