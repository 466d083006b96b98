import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { markAsUsed, removeUnusedBundles } from '../run-lab.mjs'

it('an old bundle stays while it is used, and one that another process renames is skipped', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-bundles-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [used, unused] = ['used', 'unused'].map((name) => path.join(folder, name))
  for (const bundle of [used, unused]) {
    mkdirSync(bundle)
    utimesSync(bundle, new Date(2020, 0), new Date(2020, 0))
  }
  // Like a folder that was renamed just now, this is listed, but is not there.
  symlinkSync(path.join(folder, 'gone'), path.join(folder, 'renamed'), 'junction')
  await markAsUsed(used)
  await removeUnusedBundles(folder)
  expect(readdirSync(folder).sort()).toEqual(['renamed', 'used'])
})
