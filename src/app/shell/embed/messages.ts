/*
 * What an embedded page tells the page around it (docs/guides/hosting.md). It takes no orders from
 * there.
 */

import { type RunSummary, summarizeRun } from '../../../cluster/index.ts'
import { isActive } from '../../base/state.ts'
import { useLab } from '../../lab/store.ts'
import { toRunEnd } from '../../record/past-runs/stored-run.ts'

type Result = Pick<
  RunSummary,
  'status' | 'config' | 'steps' | 'accuracy' | 'sentBytes' | 'parametersSha256'
>
export type EmbedMessage = { schema: 'tabswarm/embed/1' } & (
  | { type: 'height'; height: number }
  | ({ type: 'result' } & Result)
)

const schema = 'tabswarm/embed/1'

/** Any origin may hear this, because nothing in it is the reader's own. */
const tell = (message: EmbedMessage) => window.parent.postMessage(message, '*')

/** Tells the height of an element whenever it changes. Returns a function that stops it. */
export function tellHeight(element: HTMLElement): () => void {
  const observer = new ResizeObserver(() =>
    tell({ schema, type: 'height', height: Math.ceil(element.getBoundingClientRect().height) }),
  )
  observer.observe(element)
  return () => observer.disconnect()
}

/** Tells the result of each run when it ends. Returns a function that stops it. */
export const tellResults = (): (() => void) =>
  useLab.subscribe(({ run, metrics }, before) => {
    const isUnderWay: boolean = isActive(run)
    if (!run || isUnderWay || !isActive(before.run)) return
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
    tell({ schema, type: 'result', status, config, steps, accuracy, sentBytes, parametersSha256 })
  })
