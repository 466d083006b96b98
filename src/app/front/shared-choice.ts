/*
 * What is chosen on the start page. The tabs of one browser and one room keep it equal, so that each
 * shows the same shards, and the button of each trains the same run.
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
