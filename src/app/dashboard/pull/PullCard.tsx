/*
 * The card "Where they pull": a drawing of each worker's gradient and update direction in the run
 * on screen, and two sentences that interpret the angles between them. Both vectors are known from
 * count sketches, which are short random projections that workers report at some steps.
 */

import type { Disagreement } from '../../../cluster/index.ts'
import { findAlgorithm, findPartnerKind, sum } from '../../../engine/index.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { showDashboardWithDraft } from '../../lab/page-actions.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { useLab } from '../../lab/store.ts'
import { gradientAnglesChart } from '../../record/charts/angles.ts'
import { listCompleteSketchedSteps } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { Pull } from '../../record/pull/Pull.tsx'
import { projectPullFrame } from '../../record/pull/plane.ts'
import { explainMissingData } from '../charts/LiveChart.tsx'
import { RecordingButton } from './RecordingButton.tsx'

export const PULL_TITLE = 'Where they pull'
const INTRO =
  'Each worker is a point around the mean model. Its dashed arrow is where its own data pulls it, and its bold arrow is the direction that it takes.'
const HELP = `${INTRO} Both are means over ten steps, from count sketches. The drawing is a projection in which the common direction points up. The angles are measured before it: 0° is the same way, 90° is unrelated, and more is opposed.`

const countSketches = ({ sketchCount }: MetricsStore) => sketchCount
const chooseCifar10Run = () => showDashboardWithDraft({ recipe: 'cifar10-resnet20' }, [])

export function PullCard() {
  const run = useLab((state) => state.run)
  const emptyReason = useLab((state) => {
    if (!state.run) return INTRO
    return gradientAnglesChart.explainEmpty?.(state.run, state.metrics) ?? explainMissingData(state)
  })
  const mayStart = useLab(({ run, room }) => !isActive(run) && !isLockedByOtherTab(room))
  const sketchedSteps = listCompleteSketchedSteps(useLiveMetrics(countSketches).metrics)
  const latestSketch = run && sketchedSteps.at(-1)
  return (
    <Card
      title={PULL_TITLE}
      unit={latestSketch && formatStep(run.config, latestSketch.step)}
      help={HELP}
      legend={
        !isEmbedded && (
          <RecordingButton
            label="With and without tracking"
            onRun={mayStart ? chooseCifar10Run : undefined}
          />
        )
      }
      empty={!latestSketch && emptyReason}
    >
      {latestSketch && (
        <>
          <Pull
            frame={projectPullFrame(latestSketch, run.workers.length)}
            maxDistance={Math.max(...sketchedSteps.map((step) => step.sketchedDistance))}
          />
          <p className="takeaway">{`${describeGradients(latestSketch, run)} ${describeDirections(latestSketch, run)}`}</p>
        </>
      )}
    </Card>
  )
}

/** Below this angle (a cosine of 0.5), two vectors count as pointing the same way. */
const MAX_ALIGNED_DEGREES = 60
/** The update directions count as closer than the gradients if their angle is this much smaller. */
const MIN_NOTABLE_DEGREES = 15
/** Shards count as IID while the L1 distance between their class distributions is at most this. */
const MAX_IID_DISTANCE = 0.5

function describeGradients({ gradientAngle }: Disagreement, { shards }: ShownRun): string {
  if (gradientAngle === null) return ''
  if (gradientAngle < MAX_ALIGNED_DEGREES) return 'The gradients agree.'
  if (!shards) return 'The gradients differ.'
  const classSharesByRank = shards.map((counts) => counts.map((count) => count / sum(counts)))
  const distancesToFirstWorker = classSharesByRank.map((classShares) =>
    sum(classShares.map((share, label) => Math.abs(share - classSharesByRank[0][label]))),
  )
  const isSkewed = distancesToFirstWorker.some((distance) => distance > MAX_IID_DISTANCE)
  return isSkewed
    ? 'Each gradient pulls toward its worker’s own classes.'
    : 'All have the same classes, but each has other mini-batches.'
}

function describeDirections(
  { gradientAngle, directionAngle }: Disagreement,
  { config }: ShownRun,
): string {
  if (directionAngle === null) return ''
  // `reliesOnConservedSum` marks algorithms that rely on a sum over the workers that gossip preserves.
  const usesGradientTracking =
    findAlgorithm(config.algorithm)?.reliesOnConservedSum && config.algorithm.trackingStrength !== 0
  if (directionAngle < MAX_ALIGNED_DEGREES)
    return usesGradientTracking
      ? 'With tracking, all follow the mean gradient.'
      : 'All take nearly the same direction.'
  if (directionAngle < (gradientAngle ?? 0) - MIN_NOTABLE_DEGREES)
    return `${usesGradientTracking ? 'Tracking' : 'The algorithm'} brings their directions closer together.`
  return findPartnerKind(config) === 'nobody'
    ? 'Each goes its own way.'
    : 'Each goes its own way, and averaging pulls it back.'
}
