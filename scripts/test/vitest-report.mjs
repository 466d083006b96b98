// A reporter for Vitest, which writes the results that scripts/test.mjs reads.
import { appendResult, createFailure } from './results.mjs'

export default class VitestReport {
  reportedIds = new Set()

  onTestCaseResult(test) {
    if (this.reportedIds.has(test.id) || belongsToOtherSuite(test)) return
    this.reportedIds.add(test.id)
    const { state, errors } = test.result()
    const name = `${test.module.relativeModuleId}: ${test.fullName}`
    const seconds = (test.diagnostic()?.duration ?? 0) / 1000
    if (state === 'pending') appendResult(createFailure(name, 'did not end'))
    else appendResult({ name, state, seconds, message: errors?.[0]?.message })
  }

  /** Adds errors outside of tests, files and hooks that failed, and tests that never ended. */
  onTestRunEnd(modules, unhandledErrors) {
    for (const error of unhandledErrors)
      appendResult(createFailure('outside of tests', `${error.message}${findSourceLine(error)}`))
    for (const module of modules) {
      const errors = [module, ...module.children.allSuites()].flatMap((group) => group.errors())
      for (const { message } of errors)
        appendResult(createFailure(module.relativeModuleId, message))
      for (const test of module.children.allTests()) this.onTestCaseResult(test)
    }
  }
}

/**
 * Vitest calls the tests that a filter leaves out skipped. Here, that word is kept for those that
 * cannot run on this machine.
 */
function belongsToOtherSuite({ tags }) {
  const otherLength = tags.includes('long') ? 'short' : 'long'
  return process.env.TABSWARM_TEST_LENGTH === otherLength
}

/** Where an error comes from: the first line of ours in its stack. */
function findSourceLine({ stack = '' }) {
  const [line] = /(?:src|scripts)\/[^\s)]+/.exec(stack.replaceAll(/node_modules\S*/g, '')) ?? []
  return line ? ` (${line})` : ''
}
