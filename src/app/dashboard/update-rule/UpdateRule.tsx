/*
 * The view that shows the equations of an algorithm, with symbols or with a run's numbers, and what
 * the symbols mean. It shows the run on screen. Once the form has another algorithm, it shows the
 * next run, and offers a switch between the two. The user can turn the equations into an editable
 * rule, whose algorithm id is 'own-rule'.
 */

import {
  buildEquations,
  choosePull,
  compileRule,
  type Equation,
  findAlgorithm,
  getEffectiveOptimizer,
  optimizers,
  type RunConfig,
  resolveResetCompressor,
  stepsPerRound,
  usesClientSampling,
} from '../../../engine/index.ts'
import {
  type Draft,
  type FieldSpec,
  flattenVariantFields,
  getFieldValue,
  listSchemaFields,
  runFields,
} from '../../../library/index.ts'
import { formatPercent } from '../../base/format.ts'
import { getOptionLabel } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { rememberBaseAlgorithm } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { checkRunDraft, countTabWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { getAlgorithmTitle } from '../../record/past-runs/stored-run.ts'
import { OwnRule } from './OwnRule.tsx'
import { setRule } from './RuleEditor.tsx'
import {
  buildNumberMacros,
  buildRuleConstantMacros,
  formatTexNumber,
  getSymbolValues,
  letterMacros,
  listRuleConstants,
  texSymbols,
} from './symbols.ts'
import { updateRuleTexts } from './texts.ts'
import { toRuleText } from './trial.ts'
import './update-rule.css'
import 'katex/dist/katex.min.css'
import { Button, Group } from '@mantine/core'
import katex from 'katex'
import { ArrowLeftRightIcon, PencilIcon } from 'lucide-react'
import { useEffect, useMemo, useState } from 'react'
import { flushSync } from 'react-dom'

/** The equations show their hyperparameters as symbols, or as the run's values. */
type Notation = 'letters' | 'numbers'

export default function UpdateRule() {
  const run = useLab((state) => state.run)
  const draft = useLab((state) => state.draft)
  const tabWorkerCount = useLab(countTabWorkers)
  const hasFormChanged = useLab(
    ({ run, runIdAtLastEdit }) => run !== null && runIdAtLastEdit === run.id,
  )
  const nextConfig = useMemo(
    () => checkRunDraft(draft, tabWorkerCount).config,
    [draft, tabWorkerCount],
  )
  // The text is read from the form, so that it stays on screen while it has errors.
  const typedRuleText = draft['algorithm.id'] === 'own-rule' ? readRuleText(draft) : null
  const doRunsDiffer = run !== null && hasOtherEquations(run.config, nextConfig, typedRuleText)
  const [chosenSource, setChosenSource] = useState<EquationSource | null>(null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a choice lasts until there is something newer to see
  useEffect(() => setChosenSource(null), [run?.id, draft])
  const preferredSource = chosenSource ?? (hasFormChanged ? 'next' : 'run')
  const source = !run || (doRunsDiffer && preferredSource === 'next') ? 'next' : 'run'
  const config = source === 'run' ? run?.config : nextConfig
  const editedRuleText = source === 'next' || !doRunsDiffer ? typedRuleText : null
  if (!config && editedRuleText === null)
    return <Card title={updateRuleTexts.title} empty={updateRuleTexts.invalid} />
  return (
    <div className="view">
      {doRunsDiffer && (
        <Choice
          label={updateRuleTexts.sourceChoice}
          options={{
            run: updateRuleTexts.thisRunOption(getAlgorithmTitle(run.config.algorithm)),
            next: updateRuleTexts.nextRunOption(
              getAlgorithmTitle(nextConfig?.algorithm ?? 'own-rule'),
            ),
          }}
          value={source}
          onChange={(value) => setChosenSource(value)}
        />
      )}
      {editedRuleText !== null && <OwnRule text={editedRuleText} />}
      {config && (
        <AlgorithmEquations
          config={config}
          isNextRun={source === 'next'}
          isEdited={editedRuleText !== null}
        />
      )}
    </div>
  )
}

/** Whose equations are shown: those of the run on screen, or of the next run in the form. */
type EquationSource = 'run' | 'next'

const ruleField = flattenVariantFields(runFields).find(
  ({ path }) => path === 'algorithm.rule',
) as FieldSpec
const readRuleText = (draft: Draft) => String(getFieldValue(draft, ruleField))

/** Returns whether the next run has other equations. `nextConfig` is null if the form is invalid. */
function hasOtherEquations(
  config: RunConfig,
  nextConfig: RunConfig | null | undefined,
  nextRuleText: string | null,
): boolean {
  if (nextConfig) return serializeEquationSettings(config) !== serializeEquationSettings(nextConfig)
  return nextRuleText !== null && config.algorithm.rule !== nextRuleText
}

/** Serializes the settings on which the equations and their symbols depend. */
const serializeEquationSettings = (config: RunConfig) =>
  JSON.stringify([
    [
      config.algorithm,
      config.optimizer,
      config.topology,
      config.graph,
      config.learningRate,
      config.schedule,
      config.weightDecay,
    ],
    [
      config.compressor,
      config.resetCompressor,
      config.compressUpdates,
      config.valueBits,
      config.compressDownlink,
    ],
  ])

/**
 * Shows an algorithm's equations and symbols. `isEdited` means that the user's editable rule is
 * shown above.
 */
function AlgorithmEquations({
  config,
  isNextRun,
  isEdited,
}: {
  config: RunConfig
  isNextRun: boolean
  isEdited: boolean
}) {
  const [notation, setNotation] = useState<Notation>('letters')
  const lastLearningRate = useLearningRate()
  const shownLearningRate = isNextRun ? null : lastLearningRate
  const values = useMemo(
    () => getSymbolValues(config, shownLearningRate),
    [config, shownLearningRate],
  )
  const { algorithm, optimizer } = config
  const macros = useMemo(
    () =>
      notation === 'letters'
        ? { ...letterMacros, ...buildRuleConstantMacros(algorithm) }
        : buildNumberMacros(values),
    [notation, values, algorithm],
  )
  // The "pull" below is the share of gossip's change to the model that quasi-global momentum adds.
  const definition = findAlgorithm(algorithm)
  if (!definition) return null
  const {
    point: gradientPoint,
    linesBefore: linesBeforeGradient = 0,
    step: stepEquations,
    round: roundEquations = [],
  } = buildEquations(definition, algorithm, optimizer, choosePull(config))
  // Cross-device runs cannot use an editable rule.
  const editableRuleText =
    isEdited || usesClientSampling(config) ? null : toRuleText(algorithm, choosePull(config))
  // `gradientPoint` is where the algorithm takes its gradient. Weight decay is added to the gradient,
  // unless the optimizer applies it separately.
  const hasDecoupledDecay = optimizers[getEffectiveOptimizer(config).id].decaysModel
  const bracketedPoint = gradientPoint.includes('-') ? `(${gradientPoint})` : gradientPoint
  const weightDecayTerm = hasDecoupledDecay ? '' : String.raw` + \weightDecay\, ${bracketedPoint}`
  const gradient: Equation = {
    tex: String.raw`g_i = \nabla F_i(${gradientPoint})${weightDecayTerm}`,
  }
  return (
    <>
      <Card
        title={definition.title}
        gap={10}
        unit={isNextRun ? swarmTexts.nextRun : updateRuleTexts.thisRun}
        help={updateRuleTexts.help}
        legend={
          <Choice
            label={updateRuleTexts.notation}
            options={{ letters: updateRuleTexts.letters, numbers: updateRuleTexts.numbers }}
            value={notation}
            onChange={setNotation}
          />
        }
      >
        <p className="dim">
          {definition.source}
          {definition.reconstructedFrom &&
            `. ${updateRuleTexts.reconstructed(definition.reconstructedFrom)}`}
        </p>
        <EquationList
          title={updateRuleTexts.everyStep}
          lines={[
            ...stepEquations.slice(0, linesBeforeGradient),
            gradient,
            ...stepEquations.slice(linesBeforeGradient),
          ]}
          macros={macros}
        />
        {roundEquations.length > 0 && (
          <EquationList
            title={
              usesClientSampling(config)
                ? updateRuleTexts.endOfRound
                : updateRuleTexts.everyRound(countStepsBetweenRounds(config))
            }
            lines={roundEquations}
            macros={macros}
          />
        )}
        <p>
          <strong>{updateRuleTexts.sent}</strong>{' '}
          {usesClientSampling(config) ? updateRuleTexts.sentByClients : definition.whatIsSent}
          {config.compressUpdates && updateRuleTexts.sentCompressed}
        </p>
        {editableRuleText !== null && (
          <div>
            <Button
              variant="default"
              leftSection={<PencilIcon size={14} />}
              onClick={() => {
                // The editor replaces the button, and takes over the focus.
                flushSync(() => {
                  rememberBaseAlgorithm(algorithm)
                  setRule(editableRuleText)
                })
                document.querySelector<HTMLElement>('.own-rule textarea')?.focus()
              }}
            >
              {updateRuleTexts.change}
            </Button>
          </div>
        )}
      </Card>
      <Symbols config={config} values={values} isRateCurrent={shownLearningRate !== null} />
    </>
  )
}

/**
 * Returns the number of steps after which a round's equations are applied. For the algorithm CSER,
 * that is its `resetInterval`.
 */
function countStepsBetweenRounds(config: RunConfig): number {
  const { rule, resetInterval } = config.algorithm
  const parsedRule = typeof rule === 'string' ? compileRule(rule) : null
  if (parsedRule && 'rule' in parsedRule) return parsedRule.rule.program.stepsPerRound
  return Number(resetInterval ?? stepsPerRound(config))
}

function EquationList({
  title,
  lines,
  macros,
}: {
  title: string
  lines: readonly Equation[]
  macros: Record<string, string>
}) {
  return (
    <section className="equations" aria-label={title}>
      <h3 className="caption">{title}</h3>
      <ol>
        {lines.map(({ tex, sends }) => (
          <li key={tex} data-sends={sends}>
            <Tex tex={tex} macros={macros} />
            {sends && (
              <Group className="sends" gap={4} wrap="nowrap">
                <ArrowLeftRightIcon size={12} /> {updateRuleTexts.sends}
              </Group>
            )}
          </li>
        ))}
      </ol>
    </section>
  )
}

interface SymbolsProps {
  config: RunConfig
  values: Readonly<Record<string, number>>
  /** the learning rate is that of the last step, not the base of the schedule */
  isRateCurrent: boolean
}

/** The meaning and value of each symbol in the equations. */
function Symbols({ config, values, isRateCurrent }: SymbolsProps) {
  const definition = findAlgorithm(config.algorithm)
  const hyperparameterHelp = new Map(
    definition &&
      listSchemaFields(definition.hyperparameters).map(({ path, help }) => [path, help]),
  )
  const helpByPath = new Map(flattenVariantFields(runFields).map(({ path, help }) => [path, help]))
  const { compressor, topology } = config
  const isCrossDevice = usesClientSampling(config)
  const compressorCount = config.compressUpdates ? 1 : (definition?.compressorCount ?? 0)
  const compressorSymbols = [
    { letter: 'C(v)', choice: compressor },
    { letter: "C'(v)", choice: resolveResetCompressor(config) },
  ].slice(0, compressorCount)
  const specialMeanings: Record<string, string> = {
    learningRate: isRateCurrent
      ? updateRuleTexts.currentLearningRate(config.schedule)
      : updateRuleTexts.initialLearningRate(config.schedule),
    weightDecay: optimizers[getEffectiveOptimizer(config).id].decaysModel
      ? updateRuleTexts.decoupledDecay
      : updateRuleTexts.weightDecay,
    matrixBeta: helpByPath.get('optimizer.matrixBeta') ?? '',
    matrixRate: helpByPath.get('optimizer.matrixRate') ?? '',
    firstBeta: helpByPath.get('optimizer.beta1') ?? '',
    secondBeta: helpByPath.get('optimizer.beta2') ?? '',
    epsilon: helpByPath.get('optimizer.epsilon') ?? '',
    workers: isCrossDevice ? updateRuleTexts.clients : updateRuleTexts.workers,
  }
  const { step: stepEquations, round: roundEquations = [] } = definition
    ? buildEquations(definition, config.algorithm, config.optimizer)
    : { step: [] }
  const usesSymbol = (letter: string) =>
    [...stepEquations, ...roundEquations].some(({ tex }) => tex.includes(letter))
  const valueRows = Object.keys(texSymbols).flatMap((name) => {
    const value = values[name]
    if (value === undefined) return []
    return {
      tex: `${texSymbols[name]} = ${formatTexNumber(value)}`,
      meaning: specialMeanings[name] ?? hyperparameterHelp.get(name) ?? '',
    }
  })
  const ruleConstantRows = listRuleConstants(config.algorithm).map(({ letter, value, line }) => ({
    tex: `${letter} = ${formatTexNumber(value)}`,
    meaning: updateRuleTexts.ruleConstant(line),
  }))
  const notationRows = [
    { tex: 'F_i', meaning: updateRuleTexts.loss(config, isCrossDevice ? 'client' : 'worker') },
    ...(isCrossDevice && usesSymbol(String.raw`\localSteps`)
      ? [{ tex: 'K', meaning: updateRuleTexts.clientSteps }]
      : []),
    ...(usesSymbol('W_{ij}')
      ? [{ tex: 'W_{ij}', meaning: updateRuleTexts.mixing(getOptionLabel(topology)) }]
      : []),
    ...compressorSymbols.map(({ letter, choice }) => ({
      tex: letter,
      meaning: updateRuleTexts.compressor(
        getOptionLabel(choice.id),
        'ratio' in choice ? formatPercent(choice.ratio).replace(' ', '\u00a0') : null,
        config,
      ),
    })),
  ]
  return (
    <Card gap={10} title={updateRuleTexts.symbols} help={updateRuleTexts.symbolsHelp}>
      <dl className="symbols">
        {[...valueRows, ...ruleConstantRows, ...notationRows].map(({ tex, meaning }) => (
          <div key={tex}>
            <dt>
              <Tex tex={tex} macros={letterMacros} />
            </dt>
            <dd className="dim">{meaning}</dd>
          </div>
        ))}
      </dl>
    </Card>
  )
}

/** Returns the learning rate of the run's last step, or null before the first one. */
function useLearningRate(): number | null {
  const { metrics } = useLiveMetrics(countSteps)
  const steps = metrics.listWorkers().find(({ steps }) => steps.length > 0)?.steps
  return steps?.last('learningRate') ?? null
}

const countSteps = (metrics: MetricsStore) => metrics.stepCount

/** A formula, with MathML for screen readers. */
function Tex({ tex, macros }: { tex: string; macros: Record<string, string> }) {
  const html = useMemo(() => katex.renderToString(tex, { macros: { ...macros } }), [tex, macros])
  // biome-ignore lint/security/noDangerouslySetInnerHtml: KaTeX escapes what it draws, and the formulas are our own
  return <span dangerouslySetInnerHTML={{ __html: html }} />
}
