import { Command } from 'commander'
import { classify, cutOffLine, type ImageShape, imagesAt, leftOutLines } from '../../engine/index.ts'
import { readPictures } from '../pictures/index.ts'
import { readModel } from '../read-files.ts'

/** How many classes are named after the likeliest one. */
const OTHERS = 2

/** `lab predict model.safetensors IMAGES...`: classifies images with a trained model. */
export function predictCommand(): Command {
  return new Command('predict')
    .description('Say what is in pictures, by the model that a run has left')
    .argument('<file>', 'model.safetensors')
    .argument('<images...>', 'pictures in any common format')
    .option('--json', 'print a line of JSON for each picture, with the probabilities of all classes')
    .action(async (file: string, paths: string[], { json }: { json?: boolean }) => {
      const trained = await readModel(file)
      const { classNames, imageShape } = trained
      const { files, images } = await readAll(paths, imageShape)
      if (files.length === 0) return
      const probabilities = await classify(trained, images)
      const width = Math.max(...files.map(({ length }) => length))
      for (const [i, path] of files.entries()) {
        const classes = classNames.map((name, label) => ({ name, probability: probabilities[i * classNames.length + label] }))
        const [first, ...others] = classes.toSorted((a, b) => b.probability - a.probability)
        const line = json
          ? JSON.stringify({
              file: path,
              class: first.name,
              probabilities: Object.fromEntries(classes.map(({ name, probability }) => [name, probability])),
            })
          : `${path.padEnd(width)}  ${percent(first)}  (${others.slice(0, OTHERS).map(percent).join(', ')})`
        process.stdout.write(`${line}\n`)
      }
    })
}

/** Reads images for a model. Files that cannot be read are left out and reported to the user. */
async function readAll(paths: readonly string[], imageShape: ImageShape): Promise<{ files: string[]; images: Uint8Array }> {
  const { images, unreadable, cutOff } = await readPictures(paths, imageShape)
  if (cutOff.length > 0) process.stderr.write(`${cutOffLine(cutOff.map((position) => paths[position]))}\n`)
  if (unreadable.size === 0) return { files: [...paths], images }
  const leftOut = [...unreadable].sort(([a], [b]) => a - b).map(([position, why]) => ({ file: paths[position], why }))
  for (const line of leftOutLines(leftOut)) process.stderr.write(`${line}\n`)
  process.exitCode = 1
  const read = [...paths.keys()].filter((position) => !unreadable.has(position))
  return {
    files: read.map((position) => paths[position]),
    images: imagesAt({ images, labels: new Uint8Array(paths.length) }, read).images,
  }
}

const percent = ({ name, probability }: { name: string; probability: number }) => `${name} ${(100 * probability).toFixed(1)} %`
