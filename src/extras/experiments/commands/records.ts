/*
 * Reads records, which are the entries of the leaderboard, and writes the leaderboard as Markdown.
 */

import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { ResultsError } from '../../../cli/runs/results.ts'
import { readTextFile } from '../../../cli/system/read-files.ts'
import {
  ConfigError,
  findAlgorithm,
  getErrorMessage,
  parseJsonText,
  TextError,
} from '../../../engine/index.ts'
import { formatMarkdownTable, getFieldFlag, readRuleName } from '../../../library/index.ts'
import { checkRecordSettings, type RunRecord, TOLERANCE } from '../leaderboard/outcome.ts'
import { readRecord } from '../leaderboard/record.ts'
import {
  listDisqualifications,
  rankingTables,
  TARGET_ACCURACY,
  TASK,
} from '../leaderboard/tables.ts'

/** A record has two kilobytes, and a few more if it contains a user's own update rule. */
const MAX_RECORD_BYTES = 1_000_000

/** @throws ResultsError that names the file, and what is wrong with it */
export async function readRecordFile(file: string): Promise<RunRecord> {
  try {
    return readRecord(parseJsonText(await readTextFile(file, MAX_RECORD_BYTES)))
  } catch (error) {
    if (error instanceof TextError)
      throw new ResultsError(`${file} ${error.message}; expected a record, or the folder of a run`)
    throw error instanceof ConfigError ? createFileError(file, error.message.split('\n')) : error
  }
}

const createFileError = (file: string, lines: string[]) =>
  new ResultsError(lines.map((line) => `${file}: ${line}`).join('\n'))

interface LeaderboardEntry extends RunRecord {
  /** the name of the record's file */
  name: string
}

async function readEntries(folder: string): Promise<LeaderboardEntry[]> {
  const fileNames = await readdir(folder).catch((error: unknown) => {
    throw new ResultsError(
      `${folder} cannot be read (${getErrorMessage(error)}); expected a folder with records`,
    )
  })
  const entries: LeaderboardEntry[] = []
  for (const name of fileNames.filter((name) => name.endsWith('.json')).sort()) {
    const file = path.join(folder, name)
    const record = await readRecordFile(file)
    const problems = [
      ...listDisqualifications(record).map(({ field, message }) => `${field}: ${message}`),
      ...(checkRecordSettings(record)?.differences ?? []),
    ]
    if (problems.length > 0) throw createFileError(file, problems)
    entries.push({ ...record, name })
  }
  return entries
}

/**
 * Escapes Markdown, since names come from strangers and must not become links, markup or columns.
 */
const escapeMarkdown = (text: string) =>
  text.replace(/[\\`*_[\]<>|&]/g, (character) => `&#${character.charCodeAt(0)};`)

function formatEntryCells({
  name,
  by,
  config: { algorithm, model, earlierTrainer },
  result,
}: LeaderboardEntry): string[] {
  const algorithmTitle =
    readRuleName(String(algorithm.rule ?? '')).trim() ||
    (findAlgorithm(algorithm)?.title ?? algorithm.id)
  return [
    `[${escapeMarkdown(algorithmTitle)}](${encodeURIComponent(name)})${earlierTrainer ? ' †' : ''}`,
    model,
    Math.round(result.bytes / 1e6).toLocaleString('en-US'),
    result.images.toLocaleString('en-US'),
    (100 * result.accuracy).toFixed(2),
    escapeMarkdown(by),
  ]
}

/**
 * Returns the leaderboard as Markdown, which is the text of records/README.md.
 * @throws ResultsError if a file in the folder does not qualify
 */
export async function formatLeaderboard(folder: string): Promise<string> {
  const entries = await readEntries(folder)
  const taskFlags = Object.entries(TASK).map(
    ([path, value]) => `${getFieldFlag({ path })} ${value}`,
  )
  // Each ranking sorts its eligible entries by one cost, such as bytes, with the lowest first.
  const rankings = rankingTables.map(({ cost, isEligible = () => true }) =>
    entries
      .filter(({ config }) => isEligible(config))
      .sort((a, b) => a.result[cost] - b.result[cost]),
  )
  // Every entry is eligible for the first ranking, so that one gives the order of the rows. A row
  // begins with the entry's position in each ranking, which is empty if it is not eligible.
  const rows = rankings[0].map((entry) => [
    ...rankings.map((ranking) => String(ranking.indexOf(entry) + 1 || '')),
    ...formatEntryCells(entry),
  ])
  const header = [
    ...rankingTables.map(({ title }) => title),
    'algorithm',
    'model',
    'MB',
    'images',
    '%',
    'by',
  ]
  return `# Leaderboard

Each file in this folder is an entry: the settings of a run, with its accuracy, its bytes and the hash of its parameters. The task: reach ${100 * TARGET_ACCURACY} % on CIFAR-10 with the averaged model after the last step. Model, algorithm, hyperparameters and the backend (simd or int16) are yours to choose; [all else is fixed](../src/extras/experiments/leaderboard/tables.ts). Bytes are those of all workers, without evaluations, plus one average if their models still differ. BatchNorm's statistics count, and so do the bytes and images of [their calibration](../docs/guides/resnet-vit.md#batchnorm-calibration).

\`\`\`sh
node scripts/lab.mjs simulate --recipe slow-network ${taskFlags.join(' ')} --evaluate-every 0 --own-model-tests 100 YOUR-FLAGS
node scripts/lab.mjs record results/RUN --by NAME --out records/METHOD.json
node scripts/lab.mjs record records/METHOD.json    # runs it again: does it hold?
npx tsx scripts/tools/headlines.mts    # renews this table
\`\`\`

The dashboard exports and opens entries too. The first columns give an entry's place in each ranking.

${rows.length > 0 ? formatMarkdownTable(header, rows, { isAligned: false }) : 'No entry yet.'}

[Few bytes](../docs/cifar10.md#few-bytes) explains the entries with Muon. The others are barely tuned, have a larger model with GroupNorm, and send 32-bit values without compressing the downlink, so the table does not compare algorithms. All were made with [a copy of CIFAR-10](../docs/cifar10.md#the-copy-of-cifar-10) that differs from the official files. With those, on a GPU (\`--backend wgsl\`), or for an entry that an earlier trainer made (†), a check cannot give the same hash. It then calls the accuracy reproduced if it is at most ${100 * TOLERANCE.accuracy} point lower, and the bytes if they are at most ${100 * TOLERANCE.bytes} % more.
`
}
