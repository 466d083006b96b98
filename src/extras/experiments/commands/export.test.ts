import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { projectFolder } from '../../../cli/system/paths.ts'
import { exportCommand } from './export.ts'

const original = await readFile(
  path.join(projectFolder, 'src/cluster/model-files/cifar10-cnn.safetensors'),
)
let folder: string
const at = (name: string) => path.join(folder, name)
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-export-'))
  await writeFile(at('model.safetensors'), original)
})
afterEach(() => rm(folder, { recursive: true }))

const exportModel = (...flags: string[]) =>
  exportCommand().parseAsync([at('model.safetensors'), ...flags], { from: 'user' })

it.each(['--half', '--onnx'])('refuses to write %s over the model that it reads', async (flag) => {
  await expect(exportModel(flag, at('model.safetensors'))).rejects.toThrow(
    'model.safetensors is an input of this command',
  )
  expect(original.equals(await readFile(at('model.safetensors')))).toBe(true)
})

it('writes nothing into a folder with somebody’s own model.py', async () => {
  await mkdir(at('project'))
  await writeFile(at('project/model.py'), 'mine')
  await expect(exportModel('--torch', at('project'))).rejects.toThrow('model.py exists already')
  expect(await readdir(at('project'))).toEqual(['model.py'])
  expect(await readFile(at('project/model.py'), 'utf8')).toBe('mine')
})

it('can be repeated without a refusal or a copy', async () => {
  for (let repetition = 0; repetition < 2; repetition++)
    await exportModel('--torch', folder, '--onnx', at('a.onnx'), '--half', at('half.safetensors'))
  expect((await readdir(folder)).sort()).toEqual([
    'a.onnx',
    'half.safetensors',
    'model.py',
    'model.safetensors',
    'state_dict.safetensors',
  ])
})
