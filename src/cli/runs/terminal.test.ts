import { afterEach, expect, it, vi } from 'vitest'
import { type MetricEvent, parseRunConfig } from '../../engine/index.ts'
import { createLabProgram } from '../program.ts'
import { RunProgress } from './run-progress.ts'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

async function printedBy(line: string): Promise<string> {
  const write = vi.spyOn(process.stdout, 'write').mockClear().mockReturnValue(true)
  const program = createLabProgram({ commands: [], data: [], room: [] })
  for (const command of program.commands) command.exitOverride()
  await program
    .parseAsync(line.split(' '), { from: 'user' })
    .catch((error) => expect(error.exitCode).toBe(0))
  return write.mock.calls.join('')
}

it.each(['run', 'simulate --workers 2'])(
  '%s -h fits one screen, and --help has the other flags by topic',
  async (command) => {
    const short = (await printedBy(`${command} -h`)).split('\n')
    expect(short.length).toBeLessThanOrEqual(24)
    expect(short.filter((line) => line.length > 80)).toEqual([])
    expect(short.join()).toContain('--recipe demo')
    const help = await printedBy(`${command} --help`)
    expect(help.split('\n').length).toBeLessThan(160)
    expect(help).toMatch(/--alpha.*--resume.*--help training\n.*--lora-rank/s)
    expect(await printedBy(`${command} --help own`)).toMatch(/^(?!.*--lora-rank).*--class-names/s)
    expect(await printedBy(`${command} --help all`)).toMatch(/--class-names.*--lora-rank/s)
  },
)

it('--dry-run lists what affects the run, and its JSON everything', async () => {
  const table = await printedBy('simulate --recipe cifar10-resnet20 --drop-rate 0 --dry-run')
  expect(table).toMatch(/--drop-rate +0 +user.*--learning-rate +0.015 +recipe/s)
  expect(table).not.toMatch(/--lora|--attack|--clients/)
  expect(await printedBy('simulate --recipe cifar10-lora --dry-run')).toContain('--lora-rank')
  expect(
    JSON.parse(await printedBy('simulate --recipe cifar10-resnet20 --dry-run --json')).origins,
  ).toHaveProperty('loraRank')
})

it('a run writes its time left into a log twice a minute, even during a long step, and not after its end', () => {
  vi.useFakeTimers()
  const lines: string[] = []
  vi.spyOn(process, 'stderr', 'get').mockReturnValue({
    write: (line: string) => lines.push(line),
  } as never)
  const progress = new RunProgress(parseRunConfig({ workers: 1, steps: 1_000 }))
  progress.handleEvent({ type: 'step', rank: 0, step: 10, seconds: 10, loss: 2 } as MetricEvent)
  vi.advanceTimersByTime(61_000)
  progress.finish('over')
  vi.advanceTimersByTime(61_000)
  expect(lines).toEqual([
    ...new Array(3).fill(expect.stringContaining('step 10 of 1000, 17 min left')),
    'run: over\n',
  ])
})
