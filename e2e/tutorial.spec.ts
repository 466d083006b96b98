import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, test } from '@playwright/test'
import { hasCifar, root, startLab } from './command-line.ts'

test('the commands of the tutorial run as they are printed, and label skew costs accuracy', async () => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  const text = await readFile(path.join(root, 'docs/tutorials/first-comparison.md'), 'utf8')
  const cwd = test.info().outputPath()
  await mkdir(cwd, { recursive: true })
  const [, sweep] = /```yaml\n(.*?)```/s.exec(text) ?? []
  await writeFile(path.join(cwd, 'skew.yaml'), sweep)

  const commands = [...text.matchAll(/^node scripts\/lab\.mjs (.*)$/gm)].map(([, line]) => line.split(' '))
  expect(commands.map(([name]) => name)).toEqual(['run', 'sweep', 'sweep'])
  const outputs: string[] = []
  for (const args of commands) {
    const { code, output, errors } = await startLab(args, undefined, cwd).ended
    expect(code, errors).toBe(0)
    outputs.push(output)
  }

  expect(Number(/averaged model ([\d.]+) %/.exec(outputs[0])?.[1]), 'twice the accuracy of guessing').toBeGreaterThan(20)
  const { table } = JSON.parse(await readFile(path.join(cwd, 'results/skew/summary.json'), 'utf8'))
  const accuracyOf = (algorithm: string, alpha: number): number =>
    table.find(({ settings }: { settings: Record<string, unknown> }) => settings.algorithm === algorithm && settings.alpha === alpha)
      .accuracy.mean
  for (const algorithm of ['d-sum', 'gt-dsum']) expect(accuracyOf(algorithm, 0.1)).toBeLessThan(accuracyOf(algorithm, 100))
  expect(await readFile(path.join(cwd, 'skew.svg'), 'utf8')).toContain('<svg')
})
