import './writing.css'
import {
  formatBits,
  formatStep,
  isActive,
  pageTexts,
  type ShownRun,
} from '../../../../app/api/base.ts'
import { chartTexts } from '../../../../app/api/charts.ts'
import { Shards } from '../../../../app/api/dashboard.ts'
import { useInsight, useLab, useLiveMetrics } from '../../../../app/api/lab.ts'
import type { MetricsStore, TextSample } from '../../../../app/api/records.ts'
import { Card, Marker } from '../../../../app/api/widgets.ts'
import {
  bitsPerCharacter,
  type Exposure,
  getProgressUnit,
  isText,
  parseCanary,
} from '../../../../engine/index.ts'
import { writingTexts as words } from './texts.ts'
import { WriteCard } from './WriteCard.tsx'

const evaluationsOf = ({ evaluationCount }: MetricsStore) => evaluationCount
const none: readonly TextSample[] = []

/**
 * What the models of a run write: a continuation of what people type, and after each evaluation one
 * of the same beginning.
 */
export default function Writing() {
  // Until the next run begins, the last one may have learned from images.
  const run = useLab(({ run }) => (run && isText(run.config.dataset) ? run : null))
  // Undefined if the run on screen is not a recording.
  const kept = useLab(({ replay }) => replay?.insight)
  const live = useInsight(({ run: of, insight }) =>
    of === run?.id ? (insight.texts ?? none) : none,
  )
  const hasModels = useInsight(({ run: of, models }) => of === run?.id && models.size > 0)
  const self = useLab(({ room }) => room.tabs.find((tab) => tab.self)?.id)
  const { metrics } = useLiveMetrics(evaluationsOf)
  // For the next run, people can add more of their own texts.
  const collects = useLab(
    ({ run, draft }) => draft.dataset === 'own-texts' && run?.phase !== 'replay' && !isActive(run),
  )
  if (!run)
    return (
      <div className="view">
        {collects && <Shards />}
        <Card title={words.title} empty={collects ? words.emptyOwn : words.empty} />
        <WriteCard run={null} />
        {!collects && <Shards />}
      </div>
    )
  const latest = Math.max(
    ...metrics
      .listWorkers()
      .map(({ evaluations }) => (evaluations.length > 0 ? evaluations.last('step') : 0)),
  )
  const isWatching =
    run.phase !== 'replay' && !run.simulation && run.workers.every(({ id }) => id !== self)
  const samples =
    kept === undefined ? live : (kept?.texts ?? none).filter(({ step }) => step <= latest)
  return (
    <div className="view">
      <WriteCard run={run} />
      {collects && <Shards />}
      <Card
        title={words.samples}
        unit={samples.length > 0 && words.continued(samples[0].beginning)}
        help={words.samplesHelp}
      >
        {samples.length === 0 ? (
          <p className="empty">
            {kept === null
              ? words.emptyRecording
              : isWatching
                ? run.config.dataset === 'own-texts'
                  ? words.emptyWatchingOwn
                  : words.emptyWatching
                : hasModels
                  ? words.soon
                  : emptyText(run)}
          </p>
        ) : (
          <ol className="text-samples rows">
            {samples.toReversed().map((sample) => (
              <Sample
                key={`${sample.step} ${sample.rank}`}
                sample={sample}
                run={run}
                metrics={metrics}
              />
            ))}
          </ol>
        )}
      </Card>
    </div>
  )
}

function emptyText(run: ShownRun): string {
  if (run.phase === 'preparing') return chartTexts.emptyPreparing(getProgressUnit(run.config))
  return run.phase === 'replay' || isActive(run) ? words.notYet : chartTexts.emptyAfterEnd
}

interface SampleProps {
  sample: TextSample
  run: ShownRun
  metrics: MetricsStore
}

/**
 * What everyone's model and a worker's own have written after a step, and how well they predict.
 */
function Sample({ sample: { step, rank, own, averaged, exposure }, run, metrics }: SampleProps) {
  const evaluations = metrics.workers.get(rank)?.evaluations
  const row = evaluations?.findRow('step', step) ?? -1
  const bits = (column: 'loss' | 'averagedLoss') => {
    const loss = row < 0 ? Number.NaN : (evaluations?.at(row, column) ?? Number.NaN)
    return (
      Number.isFinite(loss) && (
        <span className="dim">{words.bits(formatBits(bitsPerCharacter(loss)))}</span>
      )
    )
  }
  const code = parseCanary(run.config.secret)?.code
  const likelier = (of: Exposure | null | undefined) =>
    code && of && <p className="likelier">{words.likelier(code, of)}</p>
  const name = run.workers[rank]?.name ?? pageTexts.worker(rank)
  return (
    <li>
      <h3 className="wide">{words.after(formatStep(run.config, step))}</h3>
      <div className="sample-text">
        <h4>
          {run.workers.length > 1 ? words.everyone : name} {bits('averagedLoss')}
          {run.workers.length > 1 && own === null && <span className="dim"> · {words.same}</span>}
        </h4>
        <p dir="auto">{averaged}</p>
        {likelier(exposure?.averaged)}
      </div>
      {own !== null && (
        <div className="sample-text">
          <h4>
            <Marker rank={rank} /> {words.ownOf(name)} {bits('loss')}
          </h4>
          <p dir="auto">{own}</p>
          {likelier(exposure?.own)}
        </div>
      )}
    </li>
  )
}
