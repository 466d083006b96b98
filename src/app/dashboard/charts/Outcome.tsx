/*
 * The top of the dashboard: the run's test accuracy and, once it has ended, a concluding sentence
 * and suggestions for the next run.
 */

import { useMemo } from 'react'
import type { RunResult } from '../../../cluster/index.ts'
import { findPartnerKind, getTask, isPersonalized, type RunConfig } from '../../../engine/index.ts'
import { formatPercent } from '../../base/format.ts'
import { isLockedByOtherTab, type ShownRun } from '../../base/state.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { getShownOutcome } from '../../lab/past-runs/replay.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { useLiveMetrics } from '../../lab/run/live-metrics.ts'
import { pickPartitionSettings, usePlannedShards } from '../../lab/run/planned-shards.ts'
import { useLab } from '../../lab/store.ts'
import { describeConclusion } from '../../record/conclusion.ts'
import {
  describeFinalTestSample,
  describeTestSize,
  describeTrainingPart,
} from '../../record/data-sizes.ts'
import { findLatestResult } from '../../record/metrics/latest.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { NextRuns } from './NextRuns.tsx'

export function Outcome() {
  const run = useLab((state) => state.run)
  // Lessons and queued comparisons choose their next run themselves. In a room that another tab has
  // locked, only that tab starts runs.
  const mayChooseNext = useLab(
    ({ lesson, room, isQueueRunning }) => !lesson && !isQueueRunning && !isLockedByOtherTab(room),
  )
  const isFinished = useLab((state) => getShownOutcome(state) === 'finished')
  // The built-in example and the start page's recordings are not stored runs of the user, and get
  // no suggestions.
  const isStored = useStoredRuns(({ runs }) => runs?.some(({ id }) => id === run?.id))
  const hasNextRuns = mayChooseNext && isFinished && (run?.phase !== 'replay' || isStored)
  return (
    <div className="outcome">
      {run && getTask(run.config) === 'classification' && <HeadlineAccuracy run={run} />}
      <Conclusion />
      {run && hasNextRuns && <NextRuns run={run} />}
    </div>
  )
}

function HeadlineAccuracy({ run: { config } }: { run: ShownRun }) {
  const { metrics } = useLiveMetrics(countEvaluations)
  const headline = chooseHeadline(config, findLatestResult(metrics, config))
  const trainingPart = describeTrainingPart(config)
  return (
    <p className="outcome-accuracy">
      <strong className="number">{headline ? formatPercent(headline.accuracy) : '– %'}</strong>
      <span className="dim small">
        test accuracy{headline?.testSize && ` on ${headline.testSize}`}
        <br />
        {headline ? `${headline.model}, ${formatStep(config, headline.step)}` : 'not measured yet'}
        {trainingPart && <br />}
        {trainingPart}
      </span>
    </p>
  )
}

/**
 * Chooses the accuracy to show. The average of unrelated or personalized models means little, so
 * such runs show the mean accuracy of their local models.
 */
function chooseHeadline(config: RunConfig, result: RunResult | null) {
  if (!result) return null
  const { step, averagedStep, accuracy, personalizedAccuracy, tested } = result
  const localTest = { step, testSize: describeTestSize(config, tested, 'local') }
  if (isPersonalized(config) && personalizedAccuracy)
    return { model: 'personal models', accuracy: personalizedAccuracy.mean, ...localTest }
  if (
    result.hasLocalResults &&
    (accuracy.averaged === null || findPartnerKind(config) === 'nobody')
  )
    return { model: 'local models', accuracy: accuracy.mean, ...localTest }
  if (accuracy.averaged === null) return null
  return {
    model: 'averaged model',
    accuracy: accuracy.averaged,
    step: averagedStep ?? step,
    testSize: describeTestSize(config, tested, 'averaged'),
  }
}

/** Says on which parts of CIFAR a finished run was trained and tested, for views without a headline. */
export function DataParts() {
  const config = useLab((state) => getShownOutcome(state) === 'finished' && state.run?.config)
  if (!config) return null
  const parts = [describeTrainingPart(config), describeFinalTestSample(config)].filter(Boolean)
  return parts.length > 0 && <p className="dim small">This run was {parts.join(', and ')}.</p>
}

const countEvaluations = ({ evaluationCount }: MetricsStore) => evaluationCount

/**
 * The sentence that sums up a run once it has ended. The element is always rendered, because screen
 * readers announce only changes inside an existing one.
 */
export function Conclusion() {
  const run = useLab((state) => state.run)
  const finalPhase = useLab(getShownOutcome)
  const allRuns = useStoredRuns(({ runs }) => runs)
  const lessonRunIds = useLab(({ lesson, lessonRunIds }) => lesson && lessonRunIds)
  // A lesson compares only its own runs.
  const storedRuns = useMemo(
    () => allRuns?.filter((run) => lessonRunIds?.some(({ id }) => id === run.id) ?? true),
    [allRuns, lessonRunIds],
  )
  const { metrics, revision } = useLiveMetrics(countEvaluations)
  // Recordings may lack the shards, which are then derived from the settings.
  const { shards: derivedShards } = usePlannedShards(
    run && finalPhase && !run.shards ? pickPartitionSettings(run.config) : null,
  )
  // biome-ignore lint/correctness/useExhaustiveDependencies: the metrics change in place, and the revision says when
  const text = useMemo(
    () =>
      run &&
      finalPhase &&
      describeConclusion(
        {
          ...run,
          simulated: run.simulation !== null,
          end: finalPhase,
          shards: run.shards ?? derivedShards,
          metrics,
        },
        storedRuns ?? [],
      ),
    [run, finalPhase, derivedShards, metrics, revision, storedRuns],
  )
  return (
    <p className="conclusion" role="status">
      {text}
    </p>
  )
}
