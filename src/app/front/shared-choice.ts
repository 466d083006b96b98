/*
 * Holds what the user has chosen on the start page. Tabs of the same browser that are in the same
 * room (a group of tabs that train together) synchronize it, so that they all preview and start the
 * same run.
 */

import { create } from 'zustand'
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

/** Takes over what the other tabs have chosen, and follows them from now on. */
export function followSharedChoice(): void {
  if (channel) return
  const { name, secret } = useLab.getState().room
  channel = new BroadcastChannel(`tabswarm-start-page ${name} ${secret}`)
  channel.onmessage = ({ data: message }: MessageEvent<Message>) => {
    const choice = useSharedChoice.getState()
    if (message.type === 'choice') useSharedChoice.setState(message.choice)
    else if (choice !== initialChoice) send({ type: 'choice', choice })
  }
  send({ type: 'ask' })
}
