import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { runLab } from './command-line.ts'
import { expect, test } from './lab-fixture.ts'

const cases = path.resolve(import.meta.dirname, '../src/cluster/reference/cases')
const models = path.resolve(import.meta.dirname, '../../shared/reference/models')

interface Case {
  id: string
  file: string
  algorithm: string
  /** how many numbers are computed: workers x dimension x steps */
  size: number
}

/** The smallest case of each algorithm. */
function smallestCases(): Case[] {
  const smallest = new Map<string, Case>()
  for (const name of readdirSync(cases)) {
    const file = path.join(cases, name)
    const { id, algorithm, workers, dimension, steps } = JSON.parse(readFileSync(file, 'utf8'))
    const size = workers * dimension * steps
    if (size < (smallest.get(algorithm.id)?.size ?? Number.POSITIVE_INFINITY))
      smallest.set(algorithm.id, { id, file, algorithm: algorithm.id, size })
  }
  return [...smallest.values()]
}

test('lab verify reproduces a reference case of each algorithm on WebGPU, in Chromium behind the same command', async () => {
  const picked = smallestCases()
  const { code, output, errors } = await runLab(
    'verify',
    '--backend',
    'webgpu',
    '--software-gpu',
    ...picked.map(({ file }) => file),
  )
  expect(code, output + errors).toBe(0)
  expect(errors).toContain('backend: webgpu on')
  const passed = [...output.matchAll(/^passed {2}([^:]+):/gm)].map(([, id]) => id)
  expect(passed).toEqual(picked.map(({ id }) => id))
})

test('lab verify fails for what is not implemented, and names a file that is no case', async () => {
  test.skip(!existsSync(models), '../shared/reference is missing')
  const folder = test.info().outputPath('unknown')
  cpSync(path.join(models, 'resnet20-gn-seed1'), folder, { recursive: true })
  // If the reference is read-only, so is its copy.
  chmodSync(folder, 0o755)
  const manifest = path.join(folder, 'manifest.json')
  const text = readFileSync(manifest, 'utf8').replace('"resnet20-gn"', '"resnet2000-gn"')
  rmSync(manifest, { force: true })
  writeFileSync(manifest, text)
  const unknown = await runLab('verify', manifest)
  expect(unknown.code).toBe(1)
  expect(unknown.output).toContain('not implemented  resnet2000-gn-seed1: model resnet2000-gn')
  const wrong = await runLab('verify', path.resolve('README.md'))
  expect(wrong.code).toBe(1)
  expect(wrong.errors).toMatch(/README\.md is no JSON: /)
})
