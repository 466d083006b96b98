/* For extras: jobs in further threads. */

export { describeBrowser } from '../lab/threads/browser-name.ts'
export { connectJobGroup, type JobGroups, runInThread } from '../lab/threads/job-thread.ts'
