import { expect, it } from 'vitest'
import { applyHelpStyle } from '../../../cli/help/help-style.ts'
import { createBenchCommand } from './bench.ts'

it.each([
  [
    ['engine', '--models', 'cnn,alexnet'],
    'got "alexnet"; allowed, with commas: cnn-tiny, cnn, resnet20-gn',
  ],
  [
    ['engine', '--engines', 'torch'],
    'got "torch"; allowed, with commas: wgsl, wgsl-f16, simd, fma, int16, tfjs-webgpu',
  ],
  [
    ['engine', '--engines', 'wgsl', '--backend', 'wgsl'],
    "'--engines <list>' cannot be used with option '--backend <name>'",
  ],
  [['engine', '--backend', 'webgpu'], 'allowed: wgsl, wgsl-f16, simd, fma, int16, wasm'],
  [['engine', '--models', 'cnn,vitsl'], 'gpt-tiny, gpt-small. Did you mean vit-sl?'],
  [
    ['kernels', '--engine', 'wgls'],
    'allowed: wgsl, wgsl-f16, simd, fma, int16. Did you mean wgsl?',
  ],
  [['speed'], 'commands: device, compressors, engine, kernels'],
])('lab bench %j names what is allowed', async (args, allowed) => {
  const bench = applyHelpStyle(createBenchCommand())
  let errors = ''
  for (const command of [bench, ...bench.commands])
    command.exitOverride().configureOutput({
      writeErr: (text) => {
        errors += text
      },
    })
  await expect(bench.parseAsync(args, { from: 'user' })).rejects.toThrow()
  expect(errors).toContain(allowed)
})

it.each([
  [['engine', '--seconds', '0'], '--seconds: got "0"; allowed: numbers, above 0, at most 600'],
  [['kernels', '--batch', '1.5'], '--batch: got "1.5"; allowed: whole numbers, 1 to 1,024'],
  [['gpu-estimate', '--batches', '16;x'], '--batches: got "x"; allowed: whole numbers, 1 to 1,024'],
])('lab bench %j names what is allowed', async (args, message) => {
  await expect(createBenchCommand().parseAsync(args, { from: 'user' })).rejects.toThrow(message)
})
