import {
  type Equation,
  equationsOf,
  findAlgorithm,
  hasClients,
  optimizerOf,
  optimizers,
  pullOf,
  type RunConfig,
  resetCompressorOf,
  ruleOf,
  stepsPerRound,
} from '../../../engine/index.ts'
import {
  allFields,
  type Draft,
  type FieldSpec,
  fieldsOf,
  fieldValue,
  runFields,
} from '../../../library/index.ts'
import { formatPercent } from '../../base/format.ts'
import { optionLabel } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { rememberBaseAlgorithm } from '../../lab/page-actions.ts'
import { swarmTexts } from '../../lab/room/texts.ts'
import { checkRun, countTabWorkers } from '../../lab/run/check-run.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { methodOf } from '../../record/past-runs/kept-run.ts'
import { OwnRule } from './OwnRule.tsx'
import { setRule } from './RuleEditor.tsx'
import {
  letterMacros,
  numberMacros,
  ownLetters,
  ownNumbersOf,
  symbols,
  symbolValues,
  texNumber,
} from './symbols.ts'
import { updateRuleTexts } from './texts.ts'
import { ruleFrom } from './trial.ts'
import './update-rule.css'
import 'katex/dist/katex.min.css'
import { Button, Group } from '@mantine/core'
import katex from 'katex'
import { ArrowLeftRightIcon, PencilIcon } from 'lucide-react'
import { useEffect, useMemo, useState } from 'react'
import { flushSync } from 'react-dom'

type Notation = 'letters' | 'numbers'

/**
 * The equations of the run on screen, with letters or numbers, and the meanings of the letters.
 * Once another algorithm is chosen in the form, they are those of the next run, and a switch leads
 * back.
 */
export default function UpdateRule() {
  const run = useLab((state) => state.run)
  const draft = useLab((state) => state.draft)
  const workers = useLab(countTabWorkers)
  const isFormNewer = useLab(({ run, changedDuring }) => run !== null && changedDuring === run.id)
  const next = useMemo(() => checkRun(draft, workers).config, [draft, workers])
  // A rule that is being typed has mistakes at times, and stays on screen.
  const typed = draft['algorithm.id'] === 'own-rule' ? ownRuleIn(draft) : null
  const differs =
    run !== null &&
    (next
      ? methodIn(run.config) !== methodIn(next)
      : typed !== null && run.config.algorithm.rule !== typed)
  const [chosen, setChosen] = useState<Whose | null>(null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: a choice lasts until there is something newer to see
  useEffect(() => setChosen(null), [run?.id, draft])
  const whose =
    run && !(differs && (chosen ?? (isFormNewer ? 'next' : 'run')) === 'next') ? 'run' : 'next'
  const config = whose === 'run' ? run?.config : next
  const ownRule = whose === 'next' || !differs ? typed : null
  if (!config && ownRule === null)
    return <Card title={updateRuleTexts.title} empty={updateRuleTexts.invalid} />
  return (
    <div className="view">
      {differs && (
        <Choice
          label={updateRuleTexts.whose}
          options={{
            run: updateRuleTexts.ofRun(methodOf(run.config.algorithm)),
            next: updateRuleTexts.ofNext(methodOf(next?.algorithm ?? 'own-rule')),
          }}
          value={whose}
          onChange={(value) => setChosen(value)}
        />
      )}
      {ownRule !== null && <OwnRule text={ownRule} />}
      {config && <MethodOf config={config} isNext={whose === 'next'} isEdited={ownRule !== null} />}
    </div>
  )
}

type Whose = 'run' | 'next'

const ruleField = allFields(runFields).find(({ path }) => path === 'algorithm.rule') as FieldSpec
const ownRuleIn = (draft: Draft) => String(fieldValue(draft, ruleField))

/** What the equations and their letters depend on. */
const methodIn = (run: RunConfig) =>
  JSON.stringify([
    [
      run.algorithm,
      run.optimizer,
      run.topology,
      run.graph,
      run.learningRate,
      run.schedule,
      run.weightDecay,
    ],
    [run.compressor, run.resetCompressor, run.compressUpdates, run.valueBits, run.compressDownlink],
  ])

function MethodOf({
  config,
  isNext,
  isEdited,
}: {
  config: RunConfig
  isNext: boolean
  isEdited: boolean
}) {
  const [notation, setNotation] = useState<Notation>('letters')
  const rateOfRun = useLearningRate()
  const rate = isNext ? null : rateOfRun
  const values = useMemo(() => symbolValues(config, rate), [config, rate])
  const { algorithm, optimizer } = config
  const macros = useMemo(
    () =>
      notation === 'letters' ? { ...letterMacros, ...ownLetters(algorithm) } : numberMacros(values),
    [notation, values, algorithm],
  )
  const definition = findAlgorithm(algorithm)
  if (!definition) return null
  const {
    point,
    linesBefore = 0,
    step,
    round = [],
  } = equationsOf(definition, algorithm, optimizer, pullOf(config))
  // Typed rules cannot have clients.
  const rule = isEdited || hasClients(config) ? null : ruleFrom(algorithm, pullOf(config))
  const decay = String.raw` + \weightDecay\, ${point.includes('-') ? `(${point})` : point}`
  const gradient: Equation = {
    tex: String.raw`g_i = \nabla F_i(${point})${optimizers[optimizerOf(config).id].decaysModel ? '' : decay}`,
  }
  return (
    <>
      <Card
        title={definition.title}
        gap={10}
        unit={isNext ? swarmTexts.nextRun : updateRuleTexts.thisRun}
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
        <Lines
          title={updateRuleTexts.everyStep}
          lines={[...step.slice(0, linesBefore), gradient, ...step.slice(linesBefore)]}
          macros={macros}
        />
        {round.length > 0 && (
          <Lines
            title={
              hasClients(config)
                ? updateRuleTexts.endOfRound
                : updateRuleTexts.everyRound(stepsBetween(config))
            }
            lines={round}
            macros={macros}
          />
        )}
        <p>
          <strong>{updateRuleTexts.sent}</strong>{' '}
          {hasClients(config) ? updateRuleTexts.sentByClients : definition.whatIsSent}
          {config.compressUpdates && updateRuleTexts.sentCompressed}
        </p>
        {rule !== null && (
          <div>
            <Button
              variant="default"
              leftSection={<PencilIcon size={14} />}
              onClick={() => {
                // The button makes way for the editor, which takes over the focus.
                flushSync(() => {
                  rememberBaseAlgorithm(algorithm)
                  setRule(rule)
                })
                document.querySelector<HTMLElement>('.own-rule textarea')?.focus()
              }}
            >
              {updateRuleTexts.change}
            </Button>
          </div>
        )}
      </Card>
      <Symbols config={config} values={values} rateOfRun={rate !== null} />
    </>
  )
}

/** After how many steps the lines of a round follow; those of CSER are its resets. */
function stepsBetween(config: RunConfig): number {
  const { rule, resetInterval } = config.algorithm
  const typed = typeof rule === 'string' ? ruleOf(rule) : null
  if (typed && 'rule' in typed) return typed.rule.program.stepsPerRound
  return Number(resetInterval ?? stepsPerRound(config))
}

function Lines({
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
  rateOfRun: boolean
}

/** The meaning and value of each letter in the equations. */
function Symbols({ config, values, rateOfRun }: SymbolsProps) {
  const definition = findAlgorithm(config.algorithm)
  const meanings = new Map(
    definition && fieldsOf(definition.hyperparameters).map(({ path, help }) => [path, help]),
  )
  const ofAdam = new Map(allFields(runFields).map(({ path, help }) => [path, help]))
  const { compressor, topology } = config
  const many = hasClients(config)
  const compressed = [
    { letter: 'C(v)', choice: compressor },
    { letter: "C'(v)", choice: resetCompressorOf(config) },
  ].slice(0, config.compressUpdates ? 1 : (definition?.compressors ?? 0))
  const ownMeanings: Record<string, string> = {
    learningRate: rateOfRun
      ? updateRuleTexts.rateNow(config.schedule)
      : updateRuleTexts.rate(config.schedule),
    weightDecay: optimizers[optimizerOf(config).id].decaysModel
      ? updateRuleTexts.decoupledDecay
      : updateRuleTexts.weightDecay,
    matrixBeta: ofAdam.get('optimizer.matrixBeta') ?? '',
    matrixRate: ofAdam.get('optimizer.matrixRate') ?? '',
    firstBeta: ofAdam.get('optimizer.beta1') ?? '',
    secondBeta: ofAdam.get('optimizer.beta2') ?? '',
    epsilon: ofAdam.get('optimizer.epsilon') ?? '',
    workers: many ? updateRuleTexts.clients : updateRuleTexts.workers,
  }
  const { step, round = [] } = definition
    ? equationsOf(definition, config.algorithm, config.optimizer)
    : { step: [] }
  const has = (letter: string) => [...step, ...round].some(({ tex }) => tex.includes(letter))
  const rows = Object.keys(symbols).flatMap((name) => {
    const value = values[name]
    return value === undefined
      ? []
      : [
          {
            tex: `${symbols[name]} = ${texNumber(value)}`,
            meaning: ownMeanings[name] ?? meanings.get(name) ?? '',
          },
        ]
  })
  const own = ownNumbersOf(config.algorithm).map(({ letter, value, line }) => ({
    tex: `${letter} = ${texNumber(value)}`,
    meaning: updateRuleTexts.ownNumber(line),
  }))
  const notions = [
    { tex: 'F_i', meaning: updateRuleTexts.loss(config, many ? 'client' : 'worker') },
    ...(many && has(String.raw`\localSteps`)
      ? [{ tex: 'K', meaning: updateRuleTexts.clientSteps }]
      : []),
    ...(has('W_{ij}')
      ? [{ tex: 'W_{ij}', meaning: updateRuleTexts.mixing(optionLabel(topology)) }]
      : []),
    ...compressed.map(({ letter, choice }) => ({
      tex: letter,
      meaning: updateRuleTexts.compressor(
        optionLabel(choice.id),
        'ratio' in choice ? formatPercent(choice.ratio).replace(' ', '\u00a0') : null,
        config,
      ),
    })),
  ]
  return (
    <Card gap={10} title={updateRuleTexts.symbols} help={updateRuleTexts.symbolsHelp}>
      <dl className="symbols">
        {[...rows, ...own, ...notions].map(({ tex, meaning }) => (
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

/** The learning rate of the run's last step; null before the first one. */
function useLearningRate(): number | null {
  const { metrics } = useLiveMetrics(stepsOf)
  const steps = metrics.listWorkers().find(({ steps }) => steps.length > 0)?.steps
  return steps?.last('learningRate') ?? null
}

const stepsOf = (metrics: MetricsStore) => metrics.stepCount

/** A formula, with MathML for screen readers. */
function Tex({ tex, macros }: { tex: string; macros: Record<string, string> }) {
  const html = useMemo(() => katex.renderToString(tex, { macros: { ...macros } }), [tex, macros])
  // biome-ignore lint/security/noDangerouslySetInnerHtml: KaTeX escapes what it draws, and the formulas are our own
  return <span dangerouslySetInnerHTML={{ __html: html }} />
}
