import { logIgnored } from '../../engine/index.ts'
import { addToLog } from './store.ts'

type Task = () => Promise<void> | void

/** Does the task. Its error appears in the page's log, and the caller gets it too. */
export async function logAndRethrow(task: Task): Promise<void> {
  try {
    await task()
  } catch (error) {
    addToLog('warning', error instanceof Error ? error.message : String(error))
    throw error
  }
}

/** Starts the task without waiting for it. Its error appears only in the page's log. */
export function logErrors(task: Task): void {
  logAndRethrow(task).catch(logIgnored('page', 'an action'))
}
