/*
 * The manual's tables of what works together, from the table of constraints and the definitions of
 * the modalities.
 */

import {
  algorithms,
  findAlgorithm,
  type Modality,
  modalities,
  parseChoices,
  toSettingName,
  tryResolveConfig,
  WRONG_VALUE_PATTERN,
} from '../../../src/engine/index.ts'
import { WHY_NO_CLIENTS } from '../../../src/engine/modalities/index.ts'
import { WHY_NO_QUEUE } from '../../../src/extras/experiments/commands/sweep.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'

const all: Modality[] = Object.values(modalities)

/** Each says why it does not work with a modality, or null. */
const features: Record<string, (modality: Modality) => string | null> = {
  'export as ONNX': ({ whyNot }) => whyNot.onnx,
  'the attack `label-flip`': ({ whyNot }) => whyNot.labelFlip,
  'feature skew': ({ whyNot, needsBackbone }) =>
    needsBackbone ? 'the backbone sees the images before they are divided' : whyNot.featureSkew,
  'sampled clients (`--clients`)': () =>
    `${WHY_NO_CLIENTS}. \`--participation\` samples among up to 128 workers instead`,
  'sweeps with `--queue`': () => WHY_NO_QUEUE,
  'leaderboard entries': () => 'nobody else could verify them',
}

const pairable: Record<string, object> = {
  AdamW: { optimizer: 'adamw' },
  compression: { compressUpdates: true },
  float16: { float16: true },
  'secure aggregation': { secureAggregation: true },
  'DP-SGD': { differentialPrivacy: true },
  median: { robustAggregation: 'median' },
  clients: { clients: 100 },
  participation: { participation: 0.5 },
  'personal tensors': { personal: 'fedper' },
  'fine-tuning': { fineTuneSteps: 10 },
  staleness: { maxStaleness: 2 },
  'drop rate': { dropRate: 0.1 },
}

/** Why an algorithm refuses or ignores these features; undefined if it takes them. */
function objectionOf(algorithm: string, ...names: string[]): string | undefined {
  const { partners, topologies, maxWorkers = 8 } = findAlgorithm(algorithm) ?? {}
  const topology =
    partners === 'neighbors'
      ? topologies?.names.includes('complete') === false
        ? topologies.names[0]
        : 'complete'
      : undefined
  const { issues, notes } = tryResolveConfig(
    parseChoices(
      Object.assign(
        { algorithm, topology, workers: maxWorkers },
        ...names.map((name) => pairable[name]),
      ),
    ),
  )
  return [
    ...issues.map(
      ({ field, message }) =>
        `\`${toSettingName(field)}\`:${message.replace(WRONG_VALUE_PATTERN, '')}`,
    ),
    ...notes.map(({ text }) => text.replace(/^\w+/, '`$&`')),
  ][0]
}

function shortestListOf(ids: readonly string[]): string {
  const others = algorithms.map(({ id }) => id).filter((id) => !ids.includes(id))
  if (others.length === 0) return 'all'
  return others.length < ids.length ? `all but ${others.join(', ')}` : ids.join(', ')
}

export function supportSection(): string {
  const answer = (objection?: string | null) => (objection ? 'no' : 'yes')
  const names = Object.keys(pairable)
  const takers = new Map(
    names.map((name) => [
      name,
      algorithms.map(({ id }) => id).filter((id) => !objectionOf(id, name)),
    ]),
  )
  const pair = (a: string, b: string) => {
    const takersOfBoth = (takers.get(a) ?? []).filter((id) => takers.get(b)?.includes(id))
    return takersOfBoth.some((id) => !objectionOf(id, a, b)) ? 'yes' : 'no'
  }
  const table = (header: string[], rows: string[][]) =>
    formatMarkdownTable(header, rows, { isAligned: false })
  const pairs = names
    .slice(1)
    .map((a, i) => [a, ...names.slice(0, -1).map((b, j) => (j > i ? '' : pair(a, b)))])
  const ofAlgorithms = [...takers].map(([name, ids]) => [name, shortestListOf(ids)])
  const ofData = [
    [
      '`--dataset`',
      ...all.map(
        ({ userData, needsBackbone }) =>
          `\`${userData.pathPrefix}PATH${needsBackbone ? ' --start-from backbone' : ''}\``,
      ),
    ],
    ['default model', ...all.map(({ models }) => `\`${models[0]}\``)],
    ...Object.entries(features).map(([name, whyNot]) => [
      name,
      ...all.map((one) => answer(whyNot(one))),
    ]),
  ]
  return [
    '## What works together\n\n### Features',
    'Whether some algorithm takes both features, with eight workers on the complete graph, and with its default compressor. GMC and DGC take secure aggregation with the compressor `block`. `--dry-run` checks any other combination, and says why one is refused.',
    table(['', ...names.slice(0, -1)], pairs),
    table(['feature', 'algorithms that take it'], ofAlgorithms),
    '### Your own data\n\nEvery kind works on the page, in the commands, the library and sweeps, with secure aggregation and DP-SGD, and is exported as safetensors and as a web page.',
    table(['your own', ...all.map(({ title }) => title)], ofData),
  ].join('\n\n')
}
