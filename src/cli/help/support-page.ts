/* The manual's table of what goes with which kind of user data, from the definitions of the modalities. */

import { asSentence, type Modality, modalities, WHY_NO_CLIENTS, WHY_NO_QUEUE } from '../../engine/index.ts'

const all: Modality[] = Object.values(modalities)

/** Each says why it does not work with a modality, or null. What goes through `prepare` works with all. */
const features: Record<string, (modality: Modality) => string | null> = {
  'the page, `lab simulate`, `lab run`, `lab worker`': () => null,
  'the library: `simulate` and `join`': () => null,
  'sweeps, also with `tune`': () => null,
  'secure aggregation and DP-SGD': () => null,
  'export as safetensors and as a web page': () => null,
  'export as ONNX': ({ whyNot }) => whyNot.onnx,
  'the attack `label-flip`': ({ whyNot }) => whyNot.labelFlip,
  'feature skew': ({ whyNot, needsBackbone }) =>
    needsBackbone ? 'the backbone sees the images before they are divided' : whyNot.featureSkew,
  'sampled clients (`--clients`)': () => `${WHY_NO_CLIENTS}. \`--participation\` samples among up to 128 workers instead`,
  'sweeps with `--queue`': () => WHY_NO_QUEUE,
  'leaderboard entries': () => 'nobody else could verify them',
}

export function supportPage(generated: string): string {
  const reasons = [...new Set(Object.values(features).flatMap((whyNot) => all.flatMap((one) => whyNot(one) ?? [])))]
  const row = (name: string, cell: (modality: Modality) => string) => `| ${[name, ...all.map(cell)].join(' | ')} |`
  const answer = (why: string | null) => (why === null ? 'yes' : `no (${reasons.indexOf(why) + 1})`)
  const rows = [
    row('your own', ({ title }) => title),
    row('---', () => '---'),
    row('`--dataset`', ({ user, needsBackbone }) => `\`${user.prefix}PATH${needsBackbone ? ' --start-from backbone' : ''}\``),
    row('default model', ({ models }) => `\`${models[0]}\``),
    row('secure aggregation by default', ({ user }) => (user.isSecureByDefault ? 'from three workers on' : 'no')),
    ...Object.entries(features).map(([name, whyNot]) => row(name, (one) => answer(whyNot(one)))),
  ]
  return `# What works with your own data\n\n${generated}\n\n${rows.join('\n')}\n\n${reasons.map((why, i) => `${i + 1}. ${asSentence(why)}\n`).join('')}`
}
