/*
 * `lab verify FILE...`: recomputes reference cases on a backend, and prints a line for each. A case
 * is either the trajectory of an algorithm on a small quadratic, or a model case: the logits and
 * gradients that PyTorch has computed for a model.
 */

import path from 'node:path'
import { Command, Option } from 'commander'
import { acceptOneOf } from '../../../cli/flags/flag-values.ts'
import { launchChromium, SOFTWARE_GPU_HELP } from '../../../cli/system/chromium.ts'
import { ensurePrerequisites } from '../../../cli/system/set-up.ts'
import {
  backendNames,
  chooseBackend,
  isOnGpu,
  openBackend,
  type RunConfig,
} from '../../../engine/index.ts'
import type { CaseResult, PageCase, VerifyPort } from '../verify/case-result.ts'
import { type CaseFile, readCase, readModelCase } from '../verify/cases.ts'
import { verifyModelCase } from '../verify/model-case.ts'
import { verifyTrajectory } from '../verify/trajectory.ts'

export function createVerifyCommand(): Command {
  return new Command('verify')
    .description(
      'Check algorithms and models against reference cases (trajectories, and model cases by manifest or folder)',
    )
    .argument(
      '<files...>',
      'JSON files of format reference-case/1, and manifests or folders of format model-case/1',
    )
    .addOption(
      acceptOneOf(
        new Option(
          '--backend <name>',
          'who computes; wgsl, webgpu and webgl run in headless Chromium',
        ),
        backendNames,
      ).default('simd'),
    )
    .option('--software-gpu', SOFTWARE_GPU_HELP)
    .action(
      async (
        files: string[],
        { backend, softwareGpu }: { backend: RunConfig['backend']; softwareGpu?: boolean },
      ) => {
        // All files are read first, so that a mistyped name is reported before a browser starts.
        const cases = await Promise.all(files.map(readCase))
        const runner = await (isOnGpu(backend)
          ? openChromiumRunner(backend, softwareGpu)
          : openNodeRunner(backend))
        const countByStatus = { passed: 0, failed: 0, 'not-implemented': 0 }
        try {
          process.stderr.write(`backend: ${runner.description}\n`)
          for (const caseFile of cases) {
            const result = await runner.run(caseFile)
            countByStatus[result.status]++
            process.stdout.write(`${formatCaseResult(result)}\n`)
          }
        } finally {
          await runner.close()
        }
        const unimplementedCount = countByStatus['not-implemented']
        const failedCount = countByStatus.failed + unimplementedCount
        const remark =
          unimplementedCount > 0 ? ` (${unimplementedCount} of them not implemented)` : ''
        process.stdout.write(`${countByStatus.passed} passed, ${failedCount} failed${remark}\n`)
        if (failedCount > 0) process.exitCode = 1
      },
    )
}

function formatCaseResult(result: CaseResult): string {
  if (result.status === 'not-implemented') return `not implemented  ${result.id}: ${result.detail}`
  const { status, id, error, tolerance, detail } = result
  return `${status}  ${id}: largest relative error ${error.toExponential(1)} of ${tolerance.toExponential(0)} allowed (${detail})`
}

/** Runs cases on one backend. */
interface CaseRunner {
  /** Tells the user which backend computes, and why. */
  description: string
  run(caseFile: CaseFile): Promise<CaseResult>
  close(): Promise<void>
}

async function openNodeRunner(backendName: RunConfig['backend']): Promise<CaseRunner> {
  const backend = await openBackend(await chooseBackend(backendName))
  return {
    description: backend.choice.reason,
    run: async (caseFile) =>
      caseFile.kind === 'trajectory'
        ? verifyTrajectory(caseFile.json, backend)
        : verifyModelCase(await readModelCase(caseFile.folder), backend),
    close: async () => {},
  }
}

/** Runs cases in headless Chromium, for the backends that need WebGPU or WebGL. */
async function openChromiumRunner(
  backendName: RunConfig['backend'],
  softwareGpu?: boolean,
): Promise<CaseRunner> {
  // The server is slow to load, and the backends of Node do without it.
  const { startServer } = await import('../../../cli/server/server.ts')
  await ensurePrerequisites({ chromium: true, build: true })
  const server = await startServer()
  const browser = await launchChromium({ softwareGpu })
  const page = await browser.newPage()
  const close = async () => {
    await browser.close()
    await server.close()
  }
  try {
    await page.goto(`${server.url}verify.html`)
    await page.waitForFunction(() => 'verify' in globalThis)
    const reason = await page.evaluate(
      (backend) => (globalThis as unknown as { verify: VerifyPort }).verify.open(backend),
      backendName,
    )
    let routeCount = 0
    // The page fetches the files of a model case, so they are served under a route of their own.
    const toPageCase = async (caseFile: CaseFile): Promise<PageCase> => {
      if (caseFile.kind === 'trajectory') return { kind: 'trajectory', json: caseFile.json }
      const folderUrl = `${server.url}case-${routeCount++}`
      await page.route(`${folderUrl}/*`, (route) =>
        route.fulfill({
          path: path.join(caseFile.folder, path.basename(new URL(route.request().url()).pathname)),
        }),
      )
      return { kind: 'model', folder: folderUrl }
    }
    return {
      description: `${reason}, in headless Chromium`,
      run: async (caseFile) => {
        const pageCase = await toPageCase(caseFile)
        return page.evaluate(
          (pageCase) => (globalThis as unknown as { verify: VerifyPort }).verify.run(pageCase),
          pageCase,
        )
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}
