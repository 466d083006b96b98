/*
 * The messages that the lab posts to its parent page when it is embedded in another site
 * (docs/guides/hosting.md). The lab accepts no messages from that page.
 */

import { type RunSummary, summarizeRun } from '../../../cluster/index.ts'
import { isActive } from '../../base/state.ts'
import { useLab } from '../../lab/store.ts'
import { toRunEnd } from '../../record/past-runs/stored-run.ts'

type RunResultFields = Pick<
  RunSummary,
  'status' | 'config' | 'steps' | 'accuracy' | 'sentBytes' | 'parametersSha256'
>
export type EmbedMessage = { schema: 'tabswarm/embed/1' } & (
  | { type: 'height'; height: number }
  | ({ type: 'result' } & RunResultFields)
)

const MESSAGE_SCHEMA = 'tabswarm/embed/1'

/** Any origin may receive the messages, because they contain none of the reader's data. */
const postToParent = (message: EmbedMessage) => window.parent.postMessage(message, '*')

/** Posts the height of an element whenever it changes. Returns a function that stops this. */
export function postHeightChanges(element: HTMLElement): () => void {
  const observer = new ResizeObserver(() =>
    postToParent({
      schema: MESSAGE_SCHEMA,
      type: 'height',
      height: Math.ceil(element.getBoundingClientRect().height),
    }),
  )
  observer.observe(element)
  return () => observer.disconnect()
}

/** Posts the result of each run when it ends. Returns a function that stops this. */
export const postRunResults = (): (() => void) =>
  useLab.subscribe(({ run, metrics }, previousState) => {
    const isUnderWay: boolean = isActive(run)
    if (!run || isUnderWay || !isActive(previousState.run)) return
    const facts = {
      run: run.id,
      simulated: true,
      config: run.config,
      backends: run.workers.map(() => null),
    }
    const { status, config, steps, accuracy, sentBytes, parametersSha256 } = summarizeRun(
      facts,
      toRunEnd(run.phase),
      metrics.lastEvents(),
    )
    postToParent({
      schema: MESSAGE_SCHEMA,
      type: 'result',
      status,
      config,
      steps,
      accuracy,
      sentBytes,
      parametersSha256,
    })
  })
