/*
 * The app's API for extras (the optional features in src/extras): running jobs in other threads.
 */

export { describeBrowser } from '../lab/threads/browser-name.ts'
export { connectJobGroup, type JobGroups, runInThread } from '../lab/threads/job-thread.ts'
