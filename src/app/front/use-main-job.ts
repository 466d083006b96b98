/*
 * The state of the start page's *main job*: the run on CIFAR that its button would train, and the
 * wait for the data after a click. The `choice` holds the few options of that run, and a draft is
 * the resulting settings for the form. Without CIFAR, the built-in data set `shapes10` is used.
 */

import { useEffect, useMemo, useState } from 'react'
import { backbone, logIgnored } from '../../engine/index.ts'
import { type RunLength, resolveDraftConfig } from '../../library/index.ts'
import { useActions } from '../lab/actions-context.ts'
import { isDatasetAvailable } from '../lab/lessons/edition.ts'
import { showDashboardWithDraft } from '../lab/page-actions.ts'
import { setDraftWorkers } from '../lab/run/check-run.ts'
import { requestDataset } from '../lab/run/data-sets.ts'
import { listAvailableTabs } from '../lab/run/sibling-tabs.ts'
import { useLab } from '../lab/store.ts'
import { createMainJobDraft, type MainJobChoice, MEASURED_ALPHA } from './main-job-runs.ts'
import {
  changeSharedChoice,
  followSharedChoice,
  syncChoiceWithForm,
  useSharedChoice,
} from './shared-choice.ts'
import { mainJobTexts as texts } from './texts.ts'

/**
 * The state of a click on the start button, which may have to wait for a download. The click is
 * valid only for the data set that the page named at that moment.
 */
type StartRequest =
  | { kind: 'none' }
  | { kind: 'waiting'; dataset: MainJobChoice['dataset'] }
  | { kind: 'cifar-failed' }

export type MainJobState = ReturnType<typeof useMainJob>

export function useMainJob() {
  const actions = useActions()
  const room = useLab((state) => state.room)
  const datasets = useLab((state) => state.datasets)
  const sharedChoice = useSharedChoice()
  useEffect(syncChoiceWithForm, [])
  useEffect(followSharedChoice, [])
  const [request, setRequest] = useState<StartRequest>({ kind: 'none' })

  const cifarName: keyof typeof texts.datasets =
    sharedChoice.dataset === 'cifar100' ? 'cifar100' : 'cifar10'
  const cifarState = datasets[cifarName]?.state
  useEffect(() => {
    if (cifarState === 'on-demand') void requestDataset(cifarName)
  }, [cifarState, cifarName])
  const isCifarOnItsWay = cifarState === 'preparing' || cifarState === 'on-demand'
  const isCifarObtainable =
    useLab((state) => isDatasetAvailable(state, cifarName)) || isCifarOnItsWay
  const choice = useMemo(
    (): MainJobChoice =>
      isCifarObtainable ? sharedChoice : { ...sharedChoice, dataset: 'shapes10' },
    [sharedChoice, isCifarObtainable],
  )
  const drafts = useMemo(
    () => ({
      short: createMainJobDraft({ ...choice, length: 'short' }),
      full: createMainJobDraft({ ...choice, length: 'full' }),
    }),
    [choice],
  )
  const tabs = listAvailableTabs(room)
  const isAlone = tabs.length <= 1

  const backboneStatus = choice.recipe === 'cifar10-lora' ? datasets[backbone.folder] : undefined
  const isDownloading =
    (choice.dataset === cifarName && isCifarOnItsWay) || backboneStatus?.state === 'preparing'
  // A room has a `message` if it is failing to connect, and the start does not wait for it then.
  const isConnecting = room.phase === 'connecting' && !room.message
  const backboneState = backboneStatus?.state
  useEffect(() => {
    if (request.kind !== 'waiting') return
    if (request.dataset === cifarName && !isCifarObtainable)
      return setRequest({ kind: 'cifar-failed' })
    if (request.dataset !== choice.dataset) return setRequest({ kind: 'none' })
    if (backboneState === 'unavailable') return setRequest({ kind: 'none' })
    if (backboneState === 'on-demand') return void requestDataset(backbone.folder)
    if (isDownloading || isConnecting) return
    setRequest({ kind: 'none' })
    const notes = isCifarObtainable ? [] : [texts.noCifar(texts.datasets[cifarName])]
    showDashboardWithDraft(drafts[choice.length], notes)
    // If the run cannot start, the action has already shown the reason to the user.
    // A tab that is alone simulates the workers.
    actions.trainTogether(isAlone).catch(logIgnored('run', 'starting a run'))
  }, [
    request,
    cifarName,
    isCifarObtainable,
    backboneState,
    isDownloading,
    isConnecting,
    drafts,
    choice,
    isAlone,
    actions,
  ])

  return {
    choice,
    getConfig: (length: RunLength) =>
      resolveDraftConfig(setDraftWorkers(drafts[length], isAlone ? null : tabs.length)),
    tabs,
    isAlone,
    /** The CIFAR that was asked for. While it is missing, `choice` has the built-in images. */
    cifarName,
    wantsCifar: sharedChoice.dataset === cifarName,
    canHaveCifar: isCifarObtainable,
    backboneStatus,
    isWaitingForData: request.kind === 'waiting' && isDownloading,
    hasCifarFailed: request.kind === 'cifar-failed',
    choose(changes: Partial<MainJobChoice>) {
      if (changes.dataset) setRequest({ kind: 'none' })
      changeSharedChoice(changes)
    },
    start: () => setRequest({ kind: 'waiting', dataset: choice.dataset }),
    /** Starts the run that the recording of this algorithm shows, with the default seed. */
    startRecorded(algorithm: MainJobChoice['algorithm']) {
      const dataset = choice.dataset === 'shapes10' ? 'shapes10' : 'cifar10'
      changeSharedChoice({
        recipe: 'cifar10-resnet20',
        algorithm,
        dataset,
        length: 'full',
        alpha: MEASURED_ALPHA,
      })
      setRequest({ kind: 'waiting', dataset })
    },
    cancel: () => setRequest({ kind: 'none' }),
  }
}
