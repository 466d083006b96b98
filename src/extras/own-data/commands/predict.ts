import { Command } from 'commander'
import { loadBackbone } from '../../../cli/datasets/backbone.ts'
import { readTrainedModelFile } from '../../../cli/system/read-files.ts'
import {
  getInputShape,
  getModelModality,
  type ImageShape,
  selectExamples,
} from '../../../engine/index.ts'
import { cutOffLine, leftOutLines } from '../images/image-folder.ts'
import { classify } from '../inference/classify.ts'
import { cropNotes } from '../pipeline/scale.ts'
import { isTableModel } from '../tables/findings.ts'
import type { TableFlagValues } from '../tables/table-flags.ts'
import { embedFiles } from './images/embedding.ts'
import { readPictures } from './images/read-images.ts'
import { addReadingFlags, refuseTableFlags } from './tables/choice.ts'
import { predictRows } from './tables/predict-rows.ts'

/** How many classes are named after the likeliest one. */
const OTHERS = 2

/** `lab predict model.safetensors IMAGES...`: classifies images with a trained model. */
export function predictCommand(): Command {
  const command = new Command('predict')
    .description(
      'Classify images, or predict for the rows of a table, with the model that a run has left',
    )
    .argument('<file>', 'model.safetensors')
    .argument(
      '<images...>',
      'images in any common format; for the model of a table, CSV or Excel files',
    )
    .option(
      '--json',
      'print a line of JSON for each image or row, with the probabilities of all classes',
    )
  return addReadingFlags(command).action(
    async (file: string, paths: string[], flags: TableFlagValues & { json?: boolean }) => {
      const trained = await readTrainedModelFile(file)
      const { classNames } = trained
      if (isTableModel(trained))
        return predictRows(trained, paths, flags, (probabilities) =>
          likeliestOf(classNames, probabilities),
        )
      refuseTableFlags(flags, 'allowed only with the model of a table')
      const { files, images } = await readAll(paths, getInputShape(trained))
      if (files.length === 0) return
      const probabilities = await classify(
        trained,
        getModelModality(trained).needsBackbone ? await embedFiles(files) : images,
        loadBackbone,
      )
      const width = Math.max(...files.map(({ length }) => length))
      for (const [i, path] of files.entries()) {
        const own = probabilities.subarray(i * classNames.length, (i + 1) * classNames.length)
        const { name, text } = likeliestOf(classNames, own)
        const all = Object.fromEntries(classNames.map((one, label) => [one, own[label]]))
        const line = flags.json
          ? JSON.stringify({ file: path, class: name, probabilities: all })
          : `${path.padEnd(width)}  ${text}`
        process.stdout.write(`${line}\n`)
      }
    },
  )
}

/** Reads images for a model. Files that cannot be read are left out and reported to the user. */
async function readAll(
  paths: readonly string[],
  imageShape: ImageShape,
): Promise<{ files: string[]; images: Uint8Array }> {
  const { images, unreadable, cutOff, sizes } = await readPictures(paths, imageShape)
  for (const note of cropNotes(sizes)) process.stderr.write(`${note}\n`)
  if (cutOff.length > 0)
    process.stderr.write(`${cutOffLine(cutOff.map((position) => paths[position]))}\n`)
  if (unreadable.size === 0) return { files: [...paths], images }
  const leftOut = [...unreadable]
    .sort(([a], [b]) => a - b)
    .map(([position, why]) => ({ file: paths[position], why }))
  for (const line of leftOutLines(leftOut)) process.stderr.write(`${line}\n`)
  process.exitCode = 1
  const read = [...paths.keys()].filter((position) => !unreadable.has(position))
  return {
    files: read.map((position) => paths[position]),
    images: selectExamples({ images, labels: new Uint8Array(paths.length) }, read).images,
  }
}

/** Returns the likeliest class, and a text that names it and the next ones. */
function likeliestOf(
  classNames: readonly string[],
  probabilities: ArrayLike<number>,
): { name: string; text: string } {
  const classes = classNames.map((name, label) => ({ name, probability: probabilities[label] }))
  const [first, ...others] = classes.sort((a, b) => b.probability - a.probability)
  return {
    name: first.name,
    text: `${percent(first)}  (${others.slice(0, OTHERS).map(percent).join(', ')})`,
  }
}

const percent = ({ name, probability }: { name: string; probability: number }) =>
  `${name} ${(100 * probability).toFixed(1)} %`
