// A reporter for Playwright, which writes the results that scripts/test.mjs reads.
import { appendResult, createFailure } from './results.mjs'

export default class PlaywrightReport {
  /** Each attempt is reported, so a test that passes only the second time has failed. */
  onTestEnd(test, { status, duration, error }) {
    const [_root, _project, ...titles] = test.titlePath()
    const result = { name: `e2e/${titles.join(': ')}`, seconds: duration / 1000 }
    if (status === 'passed' || status === 'skipped') appendResult({ ...result, state: status })
    else appendResult({ ...result, state: 'failed', message: error?.message ?? status })
  }

  onError({ message }) {
    appendResult(createFailure('outside of tests', message))
  }
}
