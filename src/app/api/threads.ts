/* For extras: jobs in further threads. */

export { browserName } from '../lab/threads/browser-name.ts'
export { connectJobGroup, inThread, type JobGroups } from '../lab/threads/job-thread.ts'
