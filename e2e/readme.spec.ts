/* Runs the README's code blocks as they are printed, but shortened, and without data sets. */

import { exec, spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from '@playwright/test'
import { toFlag } from '../src/library/index.ts'
import { root, runLab } from './command-line.ts'

const readme = readFileSync(path.join(root, 'README.md'), 'utf8')
const blocksIn = (language: string) =>
  [...readme.matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, kind, code]) =>
    kind === language ? code : [],
  )
const commands = blocksIn('sh').flatMap((block) => block.trim().replace(/ +#.*/g, '').split('\n'))

const shortened = {
  steps: 2,
  batchSize: 2,
  trainImages: 80,
  testImages: 10,
  calibrationImages: 8,
  evaluateEvery: 0,
}
const shortFlags = Object.entries(shortened).map(([name, value]) => `${toFlag(name)} ${value}`)
/** A folder that does not exist keeps the lab from every download of a data set. */
const env = { ...process.env, TABSWARM_DATASETS: path.join(root, 'no-such-folder') }
const run = async (command: string) => (await promisify(exec)(command, { cwd: root, env })).stdout

for (const [i, command] of commands.entries()) {
  // The first is the next test, and the second is what runs this file.
  if (command === 'npm start' || command === 'npm test') continue
  if (command.includes('cifar'))
    test(`README: “${command}” is valid, and stands below a run that needs no download`, async () => {
      expect(commands[i - 1]).toContain('--recipe demo')
      expect(await run(`${command} --dry-run`)).toMatch(/^--dataset +cifar10/m)
    })
  else
    test(`README: “${command}” trains in four tabs${command === 'npm run demo' ? ' @core' : ''}`, async () => {
      const flags = [
        command.startsWith('npm') ? '--' : '',
        ...shortFlags,
        `--out "${test.info().outputPath()}"`,
      ]
      const output = await run(`${command} ${flags.join(' ')}`)
      expect(output.match(/^ +[1-4] +[\d.]+ % +[\d.]+ MB {2}[a-z]+/gm)).toHaveLength(4)
      expect(output).toMatch(/built-in images.*\n.* run --recipe cifar10-resnet20/)
      expect(existsSync(/^Screenshot: (.*)/m.exec(output)?.[1] ?? '')).toBe(true)
    })
}

test('README: “npm start” serves the start page', async ({ page }) => {
  expect(commands).toContain('npm start')
  // Without npm, which would not pass the signal on.
  const [, script] = JSON.parse(
    readFileSync(path.join(root, 'package.json'), 'utf8'),
  ).scripts.start.split(' ')
  const server = spawn(process.execPath, [script, '--port', '0', '--no-open'], { cwd: root, env })
  const output: string[] = []
  server.stdout.on('data', (chunk) => output.push(String(chunk)))
  const address = () => /http:\S+/.exec(output.join(''))?.[0] ?? ''
  try {
    await expect.poll(address).not.toBe('')
    await page.goto(address())
    await expect(page.getByRole('button', { name: /^Train/ })).toBeEnabled()
  } finally {
    server.kill()
  }
})

test('the whole demo reaches 90 % in every worker, whose own main classes are at most half of all', async () => {
  const { output } = await runLab(
    'simulate',
    '--recipe',
    'demo',
    '--evaluate-every',
    '0',
    '--json',
    '--out',
    test.info().outputPath(),
  )
  const { workers } = JSON.parse(output)
  expect(workers).toHaveLength(4)
  for (const { accuracy, mainClasses } of workers) {
    expect(accuracy).toBeGreaterThanOrEqual(0.9)
    expect(mainClasses.length).toBeLessThanOrEqual(5)
  }
})
