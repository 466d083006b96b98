import type { RunResult } from '../../cluster/index.ts'
import {
  bitsPerCharacter,
  findPartnerKind,
  getProgressUnit,
  hasClients,
  modalityOf,
  nounsOf,
  type RunConfig,
  taskOf,
} from '../../engine/index.ts'
import { formatFieldAdvice } from '../../library/index.ts'
import { formatBits, formatBytes, formatCount, formatPercent, isolated } from '../base/format.ts'
import { isActive, isLockedByOtherTab, type ShownRun } from '../base/state.ts'
import { fieldLabel, shortLabel, stepsText } from '../base/texts/labels.ts'
import { pageTexts } from '../base/texts/page.ts'
import { isAveragingGlobal, listFreeTabs, summarizeNames } from '../record/cluster-view.ts'
import { computeAccuracyNoise, countLocalTestImages } from '../record/conclusion.ts'
import { findLatestResult, isExactConsensus } from '../record/metrics/latest.ts'
import type { MetricsStore } from '../record/metrics/metrics-store.ts'
import { shardTexts } from '../record/shard-texts.ts'
import { pastRunTexts } from './past-runs/texts.ts'
import { checkRun, countSimulatedWorkers, countTabWorkers } from './run/check-run.ts'
import type { LabState } from './store.ts'

type ShownLab = Pick<LabState, 'room' | 'run' | 'metrics' | 'draft' | 'simulated'> &
  Partial<Pick<LabState, 'replay' | 'lesson'>>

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
    const { issues } = checkRun(draft, countTabWorkers({ room, simulated }))
    const wrong = Object.keys(issues)
    if (!simulated && wrong.length === 1 && wrong[0] === 'workers')
      return 'This algorithm does not work with as many workers as there are tabs in this room. Choose another algorithm, or “Simulated here” with fewer workers.'
    if (wrong.length > 0)
      return `Fix before starting: ${wrong.map(fieldLabel).join(', ')}.${wrong.length === 1 ? ` ${adviseOnField(wrong[0], issues)}` : ''}`
  }
  if (!run) return describeBeforeRun(room, draft, countSimulatedWorkers({ draft, simulated }))
  const self = room.tabs.find((tab) => tab.self)
  const worker = run.workers.find(({ id }) => id === self?.id)
  if (worker?.coming)
    return 'This tab is getting ready. In a few seconds it will start training with the others, from the mean of their models.'
  if (self && isActive(run) && !run.simulation && !worker)
    return explainWatching(self.sitsOut, room)
  const givesTips = lesson === null && !isLockedByOtherTab(room)
  switch (run.phase) {
    case 'preparing':
      if (run.simulation)
        return `The simulated workers are getting ready, each with its own ${nounsOf(run.config.dataset).data} and the same starting model.`
      return `Every tab is loading its own ${nounsOf(run.config.dataset).data} and building the same starting model. Training begins when all are ready.`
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

function explainWatching(sitsOut: boolean, { latecomers }: LabState['room']): string {
  if (sitsOut) return 'The host has chosen this tab to sit out. It is watching the others train.'
  if (latecomers)
    return 'This tab is watching. It will join as soon as there is a place for it, or in the next run.'
  return 'This tab is watching. It will join the next run, because the host does not let latecomers in.'
}

/** What a field needs, which may be out of sight. Its reasons stand beside it. */
const adviseOnField = (path: string, issues: Record<string, string>) =>
  formatFieldAdvice(path, issues[path]).replace(/(?<=[.?!]) .*/s, '')

function describeBeforeRun(
  room: LabState['room'],
  draft: LabState['draft'],
  simulated: number | null,
): string {
  const own = room.tabs.find((tab) => tab.self)
  const self = own ? isolated(own.name) : 'this tab'
  const tabs = listFreeTabs(room).length
  if (simulated !== null)
    return `Start trains ${simulated} simulated ${simulated === 1 ? 'worker' : 'workers'} in this tab. Other tabs in the room are not affected.`
  if (own?.sitsOut)
    return `You are ${self}. The host has chosen this tab to sit out the next run, so it will watch.`
  if (isLockedByOtherTab(room))
    return `You are ${self}. The teacher is in control: your tab starts when the host presses Start.`
  if (tabs <= 1 && room.tabs.some(({ self, browser, busy }) => !self && browser === 'this' && busy))
    return `You are ${self}. Another tab of this browser is busy with simulated workers. Wait for it, or stop it and train together with one click.`
  if (tabs <= 1)
    return `You are ${self}, the only worker here. To see gossip, add workers: open another tab, join with a phone, or simulate some here.`
  return `You are ${self}, one of ${tabs} tabs. Press Start ${room.locked ? 'here' : 'in any of them'}, and each becomes a worker with its own ${nounsOf(draft.dataset).data}.`
}

/**
 * What Start would do now, in a few words. Null while the form is invalid, and when only another
 * tab can start a run, with its own form.
 */
export function summarizeNextRun({
  room,
  draft,
  simulated,
}: Pick<LabState, 'room' | 'draft' | 'simulated'>): string | null {
  const { config } = checkRun(draft, countTabWorkers({ room, simulated }))
  if (!config || (!simulated && isLockedByOtherTab(room))) return null
  const { workers, model, dataset, steps, clients, clientsPerRound } = config
  const who = hasClients(config)
    ? `${formatCount(clientsPerRound)} of ${formatCount(clients)} clients`
    : `${workers} ${simulated ? 'simulated ' : ''}${workers === 1 ? 'worker' : 'workers'}`
  return `Start: ${who}, ${shortLabel(model)}${modalityOf(config).needsBackbone ? ' with a good start' : ''} on ${shortLabel(dataset)}, ${stepsText(config, steps)}`
}

const exchanging = {
  neighbors: 'gossips with its neighbors',
  everybody: 'averages with all the others',
  nobody: 'keeps what it learns to itself',
}

function describeProgress(
  { config, workers, simulation }: ShownRun,
  metrics: MetricsStore,
  givesTips: boolean,
): string {
  const result = findLatestResult(metrics)
  const partners = findPartnerKind(config)
  const refused = workers.flatMap(({ name }, rank) => (metrics.findLastRefusal(rank) ? [name] : []))
  if (refused.length > 0)
    return `${summarizeNames(refused)} ${refused.length === 1 ? 'sends' : 'send'} impossible numbers. The other workers ignore them and keep training.`
  if (hasClients(config))
    return `In each round, ${formatCount(config.clientsPerRound)} of ${formatCount(config.clients)} clients learn from their own ${nounsOf(config.dataset).data}. Then their updates are aggregated into the global model.`
  if (workers.length === 1)
    return `One worker is training alone, so no bytes are sent.${givesTips ? ` ${suggestMoreWorkers(simulation)} and start again to see gossip.` : ''}`
  // At step 0, all have the same untrained model, about which there is nothing to say.
  if (!result || result.step === 0)
    return `Each worker trains on its own ${nounsOf(config.dataset).data} and ${exchanging[partners]}.`
  const task = taskOf(config)
  if (task === 'language-modeling') return describeTextProgress(result)
  if (task === 'regression')
    return `After an upload of ${formatBytes(result.sentBytes)} per worker, R² is ${formatPercent((result.regression?.r2 ?? result.accuracy).mean)} on average. ${describeDistance(result, config)}.`
  const { mean, worst, averaged } = result.accuracy
  const chance = computeAccuracyNoise(mean, result.tested?.fewest ?? countLocalTestImages(config))
  if (
    averaged !== null &&
    result.averagedStep === result.step &&
    averaged - mean > Math.max(0.05, chance)
  )
    return `The averaged model reaches ${formatPercent(averaged)} test accuracy, the workers’ local models only ${formatPercent(mean)}. They have drifted apart, and averaging combines what each has learned.`
  if (config.partition === 'dirichlet' && mean - worst > Math.max(0.08, chance))
    return `The worst worker is ${formatPercent(mean - worst)} below the mean. “${shardTexts.accuracyTitle}” shows which classes it misses.`
  if (partners === 'nobody')
    return `Without sending a byte, the workers reach ${formatPercent(mean)} test accuracy on average. ${describeDistance(result, config)}.`
  const latest = result.averagedStep === result.step ? (averaged ?? mean) : mean
  return `After an upload of ${formatBytes(result.sentBytes)} per worker, test accuracy is ${formatPercent(latest)}. ${describeDistance(result, config)}.`
}

/**
 * At 3.5 bits the lab's models write syllables, at 3 about every third word exists, and further
 * down most do.
 */
function describeTextProgress({ loss }: RunResult): string {
  const bits = bitsPerCharacter(loss.averaged ?? loss.mean)
  let said = 'write words'
  if (bits > 2.7) said = 'write syllables and short words'
  if (bits > 3.8) said = 'still babble'
  return `The models ${said}: their test loss is ${formatBits(bits)} bits per character. “${pageTexts.views.writing}” shows what they write.`
}

const suggestMoreWorkers = (simulation: ShownRun['simulation']) =>
  simulation ? 'Choose more workers' : 'Open another tab'

function describeDistance({ consensusDistance }: RunResult, config: RunConfig): string {
  const areEqual = consensusDistance !== null && isExactConsensus(consensusDistance)
  return areEqual && isAveragingGlobal(config)
    ? 'After each round all models are equal, because every worker averages with every other'
    : 'The consensus distance shows how far apart the models are'
}

/**
 * The conclusion above the charts says what the run has shown, so this is only about what to do
 * next.
 */
function suggestNextAction({ simulation, workers, config }: ShownRun, tabs: number): string {
  if (workers.length > 1 || hasClients(config))
    return 'The run has finished. Change one setting and start again to compare.'
  if (!simulation && tabs > 1)
    return `The run has finished. Start again, and all ${tabs} tabs will train together.`
  return `The run has finished. ${suggestMoreWorkers(simulation)} and start again to train together.`
}
