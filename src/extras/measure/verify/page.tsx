/*
 * The page that `lab verify` opens in Chromium to recompute reference cases on a GPU backend.
 * Playwright calls its global `verify`.
 */

import { mountPage, Page } from '../../../app/api/side-page.ts'
import { type Backend, chooseBackend, openBackend } from '../../../engine/index.ts'
import type { VerifyPort } from './case-result.ts'
import { verifyModelCase } from './model-case.ts'
import { verifyTrajectory } from './trajectory.ts'

let backend: Backend | null = null

const verify: VerifyPort = {
  async open(name) {
    backend = await openBackend(await chooseBackend(name))
    return backend.choice.reason
  },

  async run(pageCase) {
    if (!backend) throw new Error('open a backend first')
    if (pageCase.kind === 'trajectory') return verifyTrajectory(pageCase.json, backend)
    const fetchCaseFile = async (name: string) => {
      const response = await fetch(`${pageCase.folder}/${name}`)
      if (!response.ok) throw new Error(`${pageCase.folder}/${name}: ${response.status}`)
      return response
    }
    const fetchJson = async (name: string): Promise<unknown> => (await fetchCaseFile(name)).json()
    const fetchFloats = async (name: string) =>
      new Float32Array(await (await fetchCaseFile(name)).arrayBuffer())
    const [manifest, logits] = await Promise.all([
      fetchJson('manifest.json'),
      fetchJson('logits.json'),
    ])
    const [weights, grads, images] = await Promise.all([
      fetchFloats('weights.bin'),
      fetchFloats('grads.bin'),
      fetchFloats('images.bin'),
    ])
    return verifyModelCase({ manifest, logits, weights, grads, images }, backend)
  },
}

Object.assign(globalThis, { verify })

mountPage(
  'Verify',
  <Page title="Verify" subtitle="Reference cases on this browser’s backends">
    <p>
      This page needs reference cases, which the command <code>lab verify</code> hands to it. To
      check this browser by hand, <a href="device.html">test this device</a>.
    </p>
  </Page>,
)
