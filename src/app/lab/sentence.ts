/*
 * Writes the status sentence of the dashboard, which says what is happening and what to try next. A
 * *room* is a group of tabs that train together, its *host* is the tab that coordinates them, and
 * the *draft* holds the form's values for the next run.
 */

import type { RunResult } from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  findPartnerKind,
  getDataNouns,
  getModality,
  getProgressUnit,
  getTask,
  type RunConfig,
  usesClientSampling,
} from '../../engine/index.ts'
import { formatFieldAdvice } from '../../library/index.ts'
import { formatBits, formatBytes, formatCount, formatPercent, isolateBidi } from '../base/format.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../base/state.ts'
import { formatStepCount, getFieldLabel, getShortOptionLabel } from '../base/texts/labels.ts'
import { pageTexts } from '../base/texts/page.ts'
import { describeAveragedResult } from '../record/averaged-result.ts'
import { isAveragingGlobal, listFreeTabs, summarizeNames } from '../record/cluster-view.ts'
import { computeAccuracyNoise, countLocalTestImages } from '../record/conclusion.ts'
import { findLatestResult, isExactConsensus } from '../record/metrics/latest.ts'
import type { MetricsStore } from '../record/metrics/metrics-store.ts'
import { shardTexts } from '../record/shard-texts.ts'
import { pastRunTexts } from './past-runs/texts.ts'
import { checkRunDraft, countSimulatedWorkers, countTabWorkers } from './run/check-run.ts'
import { explainTabMismatch } from './run/run-tabs.ts'
import type { LabState } from './store.ts'

type ShownLab = Pick<LabState, 'room' | 'run' | 'metrics' | 'draft' | 'simulated'> &
  Partial<Pick<LabState, 'replay' | 'lesson' | 'runTabs'>>

/**
 * Tells the user what is happening now and what to try next, in a sentence or two. During a lesson,
 * only the lesson says what to try, and in a locked room only the host.
 */
export function describeSituation({
  room,
  run,
  replay,
  metrics,
  draft,
  simulated,
  lesson = null,
  runTabs = null,
}: ShownLab): string {
  if (replay?.isExample)
    return `${pastRunTexts.example.sentence} ${describeSituation({ room, run: null, metrics, draft, simulated })}`
  if (run?.phase === 'replay') return pastRunTexts.replay.sentence
  const needsRoom = run ? run.simulation === null : !simulated
  if (needsRoom && room.phase === 'removed')
    return 'The host has removed this tab from the room. Reload to come back as a new visitor, or train simulated workers here.'
  if (needsRoom && room.phase === 'failed')
    return `This tab cannot connect to its room: ${room.message || 'the signaling server does not answer'}. It keeps trying.`
  if (needsRoom && room.phase === 'connecting')
    return room.message
      ? 'This tab has not found its room yet and keeps trying. Meanwhile, you can train simulated workers: choose “Simulated here”.'
      : 'Looking for other tabs in this room…'
  if (!isActive(run)) {
    if (explainTabMismatch({ room, run, simulated, lesson, runTabs }))
      return 'Start waits until the room has as many tabs as this link’s run.'
    const { issues } = checkRunDraft(draft, countTabWorkers({ room, simulated }))
    const invalidFields = Object.keys(issues)
    if (!simulated && invalidFields.length === 1 && invalidFields[0] === 'workers')
      return adviseOnTabCount(draft, Math.max(1, listFreeTabs(room).length))
    if (invalidFields.length > 0) {
      const advice = invalidFields.length === 1 ? ` ${adviseOnField(invalidFields[0], issues)}` : ''
      return `Fix before starting: ${invalidFields.map(getFieldLabel).join(', ')}.${advice}`
    }
  }
  if (!run) return describeBeforeRun(room, draft, countSimulatedWorkers({ draft, simulated }))
  const ownTab = room.tabs.find((tab) => tab.self)
  const ownWorker = run.workers.find(({ id }) => id === ownTab?.id)
  // This tab is joining a run that has already started.
  if (ownWorker?.coming)
    return 'This tab is getting ready. In a few seconds it will start training with the others, from the mean of their models.'
  if (ownTab && isActive(run) && !run.simulation && !ownWorker)
    return explainWatching(ownTab.sitsOut, room)
  const givesTips = lesson === null && !isLockedByOtherTab(room)
  switch (run.phase) {
    case 'preparing':
      if (run.simulation)
        return `The simulated workers are getting ready, each with its own ${getDataNouns(run.config.dataset).data} and the same starting model.`
      return `Every tab is loading its own ${getDataNouns(run.config.dataset).data} and building the same starting model. Training begins when all are ready.`
    case 'running':
      return describeProgress(run, metrics, givesTips)
    case 'paused':
      return `All workers have stopped at the same ${getProgressUnit(run.config)}. Step trains one more round; Resume continues.`
    case 'finished':
      return givesTips ? suggestNextAction(run, listFreeTabs(room).length) : 'The run has finished.'
    case 'stopped':
      return `The run was stopped. The charts still show its results.${givesTips ? ' Change one setting and start again to compare.' : ''}`
    case 'failed':
      return `The run ended early: ${run.message}`
    default:
      run.phase satisfies never
      return ''
  }
}

/** How many more tabs are tried in search of a number that the settings allow. */
const MAX_MISSING_TABS = 7

/** For settings that do not work with one worker for each tab of the room. */
function adviseOnTabCount(draft: LabState['draft'], tabCount: number): string {
  for (let count = tabCount + 1; count <= tabCount + MAX_MISSING_TABS; count++) {
    if (!checkRunDraft(draft, count).config) continue
    const missingTabs = count === tabCount + 1 ? 'another tab' : `${count - tabCount} more tabs`
    return `These settings need ${count} workers, and this room has ${tabCount}. Open ${missingTabs}, or choose “Simulated here”.`
  }
  return 'These settings do not work with as many workers as there are tabs in this room. Choose others, or “Simulated here” with fewer workers.'
}

function explainWatching(
  sitsOut: boolean,
  { latecomers: admitsLatecomers }: LabState['room'],
): string {
  if (sitsOut) return 'The host has chosen this tab to sit out. It is watching the others train.'
  if (admitsLatecomers)
    return 'This tab is watching. It will join as soon as there is a place for it, or in the next run.'
  return 'This tab is watching. It will join the next run, because the host does not let latecomers in.'
}

/**
 * Returns the first sentence of the advice for an invalid field. The full advice is shown beside
 * the field, which may be scrolled out of sight.
 */
const adviseOnField = (path: string, issues: Record<string, string>) =>
  formatFieldAdvice(path, issues[path]).replace(/(?<=[.?!]) .*/s, '')

function describeBeforeRun(
  room: LabState['room'],
  draft: LabState['draft'],
  simulatedWorkerCount: number | null,
): string {
  const ownTab = room.tabs.find((tab) => tab.self)
  const ownName = ownTab ? isolateBidi(ownTab.name) : 'this tab'
  const tabCount = listFreeTabs(room).length
  if (simulatedWorkerCount !== null)
    return `Start trains ${simulatedWorkerCount} simulated ${simulatedWorkerCount === 1 ? 'worker' : 'workers'} in this tab. Other tabs in the room are not affected.`
  if (ownTab?.sitsOut)
    return `You are ${ownName}. The host has chosen this tab to sit out the next run, so it will watch.`
  if (isLockedByOtherTab(room))
    return `You are ${ownName}. The teacher is in control: your tab starts when the host presses Start.`
  if (
    tabCount <= 1 &&
    room.tabs.some(({ self, browser, busy }) => !self && browser === 'this' && busy)
  )
    return `You are ${ownName}. Another tab of this browser is busy with simulated workers. Wait for it, or stop it and train together with one click.`
  if (tabCount <= 1)
    return `You are ${ownName}, the only worker here. To see gossip, add workers: open another tab, join with a phone, or simulate some here.`
  return `You are ${ownName}, one of ${tabCount} tabs. Press Start ${room.locked ? 'here' : 'in any of them'}, and each becomes a worker with its own ${getDataNouns(draft.dataset).data}.`
}

/**
 * Says in a few words what Start would do now. Returns null while the form is invalid, and when
 * only another tab can start a run, with its own form.
 */
export function summarizeNextRun({
  room,
  draft,
  simulated,
}: Pick<LabState, 'room' | 'draft' | 'simulated'>): string | null {
  const { config } = checkRunDraft(draft, countTabWorkers({ room, simulated }))
  if (!config || (!simulated && isLockedByOtherTab(room))) return null
  const { workers, model, dataset, steps, clients, clientsPerRound } = config
  const participants = usesClientSampling(config)
    ? `${formatCount(clientsPerRound)} of ${formatCount(clients)} clients`
    : `${workers} ${simulated ? 'simulated ' : ''}${workers === 1 ? 'worker' : 'workers'}`
  return `Start: ${participants}, ${getShortOptionLabel(model)}${getModality(config).needsBackbone ? ' with a good start' : ''} on ${getShortOptionLabel(dataset)}, ${formatStepCount(config, steps)}`
}

/** Smaller differences in accuracy are not pointed out. */
const MIN_NOTABLE_AVERAGING_GAIN = 0.05
const MIN_NOTABLE_WORST_WORKER_GAP = 0.08

/** The highest test losses, in bits per character, at which a model writes words or syllables. */
const MAX_BITS_FOR_WORDS = 2.7
const MAX_BITS_FOR_SYLLABLES = 3.8

const phraseByPartnerKind = {
  neighbors: 'gossips with its neighbors',
  everybody: 'averages with all the others',
  nobody: 'keeps what it learns to itself',
}

function describeProgress(
  { config, workers, simulation }: ShownRun,
  metrics: MetricsStore,
  givesTips: boolean,
): string {
  const result = findLatestResult(metrics, config)
  const partners = findPartnerKind(config)
  const rejectedSenders = workers.flatMap(({ name }, rank) =>
    metrics.findLastRefusal(rank) ? [name] : [],
  )
  if (rejectedSenders.length > 0)
    return `${summarizeNames(rejectedSenders)} ${rejectedSenders.length === 1 ? 'sends' : 'send'} impossible numbers. The other workers ignore them and keep training.`
  if (usesClientSampling(config))
    return `In each round, ${formatCount(config.clientsPerRound)} of ${formatCount(config.clients)} clients learn from their own ${getDataNouns(config.dataset).data}. Then their updates are aggregated into the global model.`
  if (workers.length === 1)
    return `One worker is training alone, so no bytes are sent.${givesTips ? ` ${suggestMoreWorkers(simulation)} and start again to see gossip.` : ''}`
  // At step 0, all workers have the same untrained model, so there is no result to report.
  const introduction = `Each worker trains on its own ${getDataNouns(config.dataset).data} and ${phraseByPartnerKind[partners]}.`
  if (!result || result.step === 0) return introduction
  if (!result.hasLocalResults) return describeAveragedResult(config, result) ?? introduction
  const task = getTask(config)
  if (task === 'language-modeling') return describeTextProgress(result)
  if (task === 'regression')
    return `After a training upload of ${formatBytes(result.sentBytes)} per worker, R² is ${formatPercent((result.regression?.r2 ?? result.accuracy).mean)} on average. ${describeConsensusDistance(result, config)}.`
  const { mean, worst, averaged } = result.accuracy
  const minTestImageCount = result.tested?.fewest ?? countLocalTestImages(config)
  const samplingNoise = computeAccuracyNoise(mean, minTestImageCount)
  if (
    averaged !== null &&
    result.averagedStep === result.step &&
    averaged - mean > Math.max(MIN_NOTABLE_AVERAGING_GAIN, samplingNoise)
  )
    return `The averaged model reaches ${formatPercent(averaged)} test accuracy, the workers’ local models only ${formatPercent(mean)}. They have drifted apart, and averaging combines what each has learned.`
  if (
    config.partition === 'dirichlet' &&
    mean - worst > Math.max(MIN_NOTABLE_WORST_WORKER_GAP, samplingNoise)
  )
    return `The worst worker is ${formatPercent(mean - worst)} below the mean. “${shardTexts.accuracyTitle}” shows which classes it misses.`
  if (partners === 'nobody')
    return `Without sending a byte, the workers reach ${formatPercent(mean)} test accuracy on average. ${describeConsensusDistance(result, config)}.`
  const latestAccuracy = result.averagedStep === result.step ? (averaged ?? mean) : mean
  return `After a training upload of ${formatBytes(result.sentBytes)} per worker, test accuracy is ${formatPercent(latestAccuracy)}. ${describeConsensusDistance(result, config)}.`
}

/** Describes the quality of a language model by its test loss in bits per character. */
function describeTextProgress({ loss }: RunResult): string {
  const bits = bitsPerCharacter(loss.averaged ?? loss.mean)
  let ability = 'write words'
  if (bits > MAX_BITS_FOR_WORDS) ability = 'write syllables and short words'
  if (bits > MAX_BITS_FOR_SYLLABLES) ability = 'still babble'
  return `The models ${ability}: their test loss is ${formatBits(bits)} bits per character. “${pageTexts.views.writing}” shows what they write.`
}

const suggestMoreWorkers = (simulation: ShownRun['simulation']) =>
  simulation ? 'Choose more workers' : 'Open another tab'

function describeConsensusDistance(
  { consensusDistance, step, averagedStep }: RunResult,
  config: RunConfig,
): string {
  const areEqual =
    averagedStep === step && consensusDistance !== null && isExactConsensus(consensusDistance)
  return areEqual && isAveragingGlobal(config)
    ? 'After each round all models are equal, because every worker averages with every other'
    : 'The consensus distance shows how far apart the models are'
}

/**
 * Suggests what to do after a run. The results are left out, because the conclusion above the
 * charts gives them.
 */
function suggestNextAction({ simulation, workers, config }: ShownRun, tabCount: number): string {
  if (workers.length > 1 || usesClientSampling(config))
    return 'The run has finished. Change one setting and start again to compare.'
  if (!simulation && tabCount > 1)
    return `The run has finished. Start again, and all ${tabCount} tabs will train together.`
  return `The run has finished. ${suggestMoreWorkers(simulation)} and start again to train together.`
}
