import type { MouseEvent } from 'react'
import { getErrorMessage } from '../../../engine/index.ts'
import { addToLog } from '../../lab/store.ts'

/**
 * Whether this is the second click of a double click. If the first has removed a row, the second
 * lands on a button of another one.
 */
export const isRepeatedClick = (event: MouseEvent): boolean => event.detail > 1

/** Logs a failure for the user. */
export function logFailure(task: Promise<unknown>): void {
  task.catch((error: unknown) => addToLog('warning', getErrorMessage(error)))
}
