// Writes the settings of each distinct run of some lessons into a folder, to check what they say
// with other seeds or in real tabs:
//
//   npx tsx scripts/tools/lesson-configs.mts runs label-skew-and-its-cure-2-cifar10
//   node scripts/lab.mjs simulate --config runs/label-skew-and-its-cure-2-cifar10-3a.json --seed 2
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import {
  findLesson,
  listCifarEditions,
  listLessons,
} from '../../src/app/lab/lessons/library/index.ts'
import { listTrialConfigs } from '../../src/app/lab/lessons/schema.ts'
import { parseRunConfig, toStoredConfig } from '../../src/engine/index.ts'

const [folder, ...ids] = process.argv.slice(2)
if (ids.length === 0) throw new Error('expected a folder, and the ids of lessons')
mkdirSync(folder, { recursive: true })
for (const id of ids) {
  const lesson = findLesson(id)
  if (!lesson)
    throw new Error(
      `lesson: got ${id}; allowed: ${[...listLessons(), ...listCifarEditions()].map((known) => known.id).join(', ')}`,
    )
  const written = new Set<string>()
  for (const [i, step] of lesson.steps.entries())
    for (const [j, config] of listTrialConfigs(lesson, step).entries()) {
      const json = JSON.stringify(toStoredConfig(parseRunConfig(config)), null, 2)
      if (!written.has(json))
        writeFileSync(path.join(folder, `${id}-${i + 1}${'abcdef'[j]}.json`), `${json}\n`)
      written.add(json)
    }
}
