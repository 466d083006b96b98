/*
 * Holds what the user has chosen on the start page. Tabs of the same browser that are in the same
 * room (a group of tabs that train together) synchronize it, so that they all preview and start the
 * same run. Its α is also that of the dashboard's form.
 */

import { create } from 'zustand'
import { resolveDraftConfig } from '../../library/index.ts'
import { TabMemory } from '../base/tab-memory.ts'
import { setField } from '../lab/page-actions.ts'
import { isInitialDraft } from '../lab/run/first-settings.ts'
import { useLab } from '../lab/store.ts'
import { type MainJobChoice, MEASURED_ALPHA } from './main-job-runs.ts'

const initialChoice: MainJobChoice = {
  recipe: 'cifar10-resnet20',
  algorithm: 'gt-muon',
  length: 'short',
  dataset: 'cifar10',
  alpha: MEASURED_ALPHA,
}

export const useSharedChoice = create<MainJobChoice>()(() => initialChoice)

type Message = { type: 'ask' } | { type: 'choice'; choice: MainJobChoice }

let channel: BroadcastChannel | null = null

const send = (message: Message) => channel?.postMessage(message)

export function changeSharedChoice(changes: Partial<MainJobChoice>): void {
  useSharedChoice.setState(changes)
  send({ type: 'choice', choice: useSharedChoice.getState() })
}

/** Takes over what the other tabs have chosen, unless this one has a choice, and follows them. */
export function followSharedChoice(): void {
  if (channel) return
  const { name, secret } = useLab.getState().room
  channel = new BroadcastChannel(`tabswarm-start-page ${name} ${secret}`)
  channel.onmessage = ({ data: message }: MessageEvent<Message>) => {
    const choice = useSharedChoice.getState()
    if (message.type === 'choice') useSharedChoice.setState(message.choice)
    else if (choice !== initialChoice) send({ type: 'choice', choice })
  }
  const ownChoice = useSharedChoice.getState()
  send(ownChoice === initialChoice ? { type: 'ask' } : { type: 'choice', choice: ownChoice })
}

/** The choice while the start page is on screen. Once that is left, the form has the newer α. */
const rememberedChoice = new TabMemory<MainJobChoice>('startPage')

const copyAlphaToForm = () => setField('alpha', String(useSharedChoice.getState().alpha))

/**
 * Begins with the choice from before a reload, or else with the α that the user has put into the
 * form. Until the returned function is called, remembers the choice and copies its α to the form.
 */
export function syncChoiceWithForm(): () => void {
  const choiceBeforeReload = rememberedChoice.get()
  const { draft, lesson } = useLab.getState()
  if (choiceBeforeReload) {
    useSharedChoice.setState(choiceBeforeReload)
    if (choiceBeforeReload.alpha !== MEASURED_ALPHA || 'alpha' in draft) copyAlphaToForm()
  } else if ('alpha' in draft && !isInitialDraft(draft) && !lesson)
    changeSharedChoice({ alpha: resolveDraftConfig(draft).alpha })
  if (useSharedChoice.getState() !== initialChoice) rememberedChoice.set(useSharedChoice.getState())
  const unsubscribe = useSharedChoice.subscribe((choice, previousChoice) => {
    rememberedChoice.set(choice)
    if (choice.alpha !== previousChoice.alpha) copyAlphaToForm()
  })
  return () => {
    unsubscribe()
    rememberedChoice.set(undefined)
  }
}
