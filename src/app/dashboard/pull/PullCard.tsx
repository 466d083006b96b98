import type { Disagreement } from '../../../cluster/index.ts'
import { findAlgorithm, findPartnerKind, sum } from '../../../engine/index.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { atStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { showChartsFor } from '../../lab/page-actions.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { gradientAnglesChart } from '../../record/charts/angles.ts'
import { listCompleteSketchedSteps } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { Pull } from '../../record/pull/Pull.tsx'
import { pullFrameOf } from '../../record/pull/plane.ts'
import { emptyText } from '../charts/LiveChart.tsx'
import { RecordingButton } from './RecordingButton.tsx'

export const PULL_TITLE = 'Where they pull'
const INTRO =
  'Each worker is a point around the mean model. Its dashed arrow is where its own data pulls it, and its bold arrow is the direction that it takes.'
const HELP = `${INTRO} Both are means over ten steps, from count sketches. The drawing is a projection in which the common direction points up. The angles are measured before it: 0° is the same way, 90° is unrelated, and more is opposed.`

const sketchesOf = ({ sketchCount }: MetricsStore) => sketchCount
const takeMainJob = () => showChartsFor({ recipe: 'cifar10-resnet20' }, [])

export function PullCard() {
  const run = useLab((state) => state.run)
  const empty = useLab((state) =>
    state.run
      ? (gradientAnglesChart.explainEmpty?.(state.run, state.metrics) ?? emptyText(state))
      : INTRO,
  )
  const mayStart = useLab(({ run, room }) => !isActive(run) && !isLockedByOtherTab(room))
  const steps = listCompleteSketchedSteps(useLiveMetrics(sketchesOf).metrics)
  const last = run && steps.at(-1)
  return (
    <Card
      title={PULL_TITLE}
      unit={last && atStep(run.config, last.step)}
      help={HELP}
      legend={
        !isEmbedded && (
          <RecordingButton
            label="With and without tracking"
            onRun={mayStart ? takeMainJob : undefined}
          />
        )
      }
      empty={!last && empty}
    >
      {last && (
        <>
          <Pull
            frame={pullFrameOf(last, run.workers.length)}
            largest={Math.max(...steps.map((step) => step.sketchedDistance))}
          />
          <p className="takeaway">{`${ofGradients(last, run)} ${ofDirections(last, run)}`}</p>
        </>
      )}
    </Card>
  )
}

/** Below this angle, what two vectors have in common is larger than what sets them apart. */
const ALIGNED = 60

function ofGradients({ gradientAngle }: Disagreement, { shards }: ShownRun): string {
  if (gradientAngle === null) return ''
  if (gradientAngle < ALIGNED) return 'The gradients agree.'
  if (!shards) return 'The gradients differ.'
  const shares = shards.map((counts) => counts.map((count) => count / sum(counts)))
  const isSkewed = shares.some(
    (own) => sum(own.map((share, label) => Math.abs(share - shares[0][label]))) > 0.5,
  )
  return isSkewed
    ? 'Each gradient pulls toward its worker’s own classes.'
    : 'All have the same classes, but each has other mini-batches.'
}

function ofDirections(
  { gradientAngle, directionAngle }: Disagreement,
  { config }: ShownRun,
): string {
  if (directionAngle === null) return ''
  const tracks =
    findAlgorithm(config.algorithm)?.tracksSums && config.algorithm.trackingStrength !== 0
  if (directionAngle < ALIGNED)
    return tracks
      ? 'With tracking, all follow the mean gradient.'
      : 'All take nearly the same direction.'
  if (directionAngle < (gradientAngle ?? 0) - 15)
    return `${tracks ? 'Tracking' : 'The algorithm'} brings their directions closer together.`
  return findPartnerKind(config) === 'nobody'
    ? 'Each goes its own way.'
    : 'Each goes its own way, and averaging pulls it back.'
}
