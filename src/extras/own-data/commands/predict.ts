/*
 * The command `lab predict`, which applies a trained model to images or to the rows of tables.
 */

import { stat } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { loadBackbone } from '../../../cli/datasets/backbone.ts'
import { readTrainedModelFile } from '../../../cli/system/read-files.ts'
import {
  compareNames,
  getInputShape,
  getModelModality,
  type ImageShape,
  LabError,
  selectExamples,
} from '../../../engine/index.ts'
import { describeLeftOutFiles, describeTruncatedFiles } from '../images/image-folder.ts'
import { classify } from '../inference/classify.ts'
import { describeCropping } from '../pipeline/scale.ts'
import { isTableModel } from '../tables/findings.ts'
import type { TableFlagValues } from '../tables/table-flags.ts'
import { embedImageFiles } from './images/embedding.ts'
import { separateImages } from './images/folder.ts'
import { listFiles } from './images/list-files.ts'
import { decodeImageFiles } from './images/read-images.ts'
import { addReadingFlags, refuseTableFlags } from './tables/choice.ts'
import { printRowPredictions } from './tables/predict-rows.ts'

/** How many classes are named after the likeliest one. */
const RUNNER_UP_COUNT = 2

/** `lab predict model.safetensors IMAGES...`: classifies images with a trained model. */
export function createPredictCommand(): Command {
  const command = new Command('predict')
    .description(
      'Classify images, or predict for the rows of a table, with the model that a run has left',
    )
    .argument('<file>', 'model.safetensors')
    .argument(
      '<images...>',
      'images in any common format; for the model of a table, CSV or Excel files; or folders of either',
    )
    .option(
      '--json',
      'print a line of JSON for each image or row, with the probabilities of all classes',
    )
  return addReadingFlags(command).action(
    async (file: string, paths: string[], flags: TableFlagValues & { json?: boolean }) => {
      const trainedModel = await readTrainedModelFile(file)
      const { classNames } = trainedModel
      if (isTableModel(trainedModel))
        return printRowPredictions(trainedModel, paths, flags, (probabilities) =>
          describeTopClasses(classNames, probabilities),
        )
      refuseTableFlags(flags, 'allowed only with the model of a table')
      const { files, images } = await readUsableImages(
        await expandImageFolders(paths),
        getInputShape(trainedModel),
      )
      if (files.length === 0) return
      const probabilities = await classify(
        trainedModel,
        getModelModality(trainedModel).needsBackbone ? await embedImageFiles(files) : images,
        loadBackbone,
      )
      const pathColumnWidth = Math.max(...files.map(({ length }) => length))
      for (const [i, imageFile] of files.entries()) {
        const imageProbabilities = probabilities.subarray(
          i * classNames.length,
          (i + 1) * classNames.length,
        )
        const { name, text } = describeTopClasses(classNames, imageProbabilities)
        const probabilityByClass = Object.fromEntries(
          classNames.map((className, label) => [className, imageProbabilities[label]]),
        )
        const line = flags.json
          ? JSON.stringify({ file: imageFile, class: name, probabilities: probabilityByClass })
          : `${imageFile.padEnd(pathColumnWidth)}  ${text}`
        process.stdout.write(`${line}\n`)
      }
    },
  )
}

/**
 * Replaces each folder by the images in it and in its subfolders, sorted by name.
 * @throws LabError `dataset` if a folder has none
 */
async function expandImageFolders(paths: readonly string[]): Promise<string[]> {
  const filesByPath: string[][] = []
  for (const location of paths) {
    const entry = await stat(location).catch(() => null)
    filesByPath.push(entry?.isDirectory() ? await listImagesInFolder(location) : [location])
  }
  return filesByPath.flat()
}

async function listImagesInFolder(folder: string): Promise<string[]> {
  const { files } = await listFiles(folder).catch(({ message }: Error) => {
    throw new LabError('dataset', `${folder} cannot be read (${message})`)
  })
  const { images, others } = await separateImages(folder, files)
  if (images.length === 0)
    throw new LabError(
      'dataset',
      `the folder ${folder} has no images; expected images, or folders of them`,
    )
  const toPath = (file: string) => path.join(folder, file)
  for (const line of describeLeftOutFiles(
    others.map((file) => ({ file: toPath(file), reason: 'no image' })),
  ))
    process.stderr.write(`${line}\n`)
  return images.sort(compareNames).map(toPath)
}

/** Reads images for a model. Files that cannot be read are left out and reported to the user. */
async function readUsableImages(
  paths: readonly string[],
  imageShape: ImageShape,
): Promise<{ files: string[]; images: Uint8Array }> {
  const { images, unreadable, truncatedPositions, sizes } = await decodeImageFiles(
    paths,
    imageShape,
  )
  for (const note of describeCropping(sizes)) process.stderr.write(`${note}\n`)
  if (truncatedPositions.length > 0)
    process.stderr.write(
      `${describeTruncatedFiles(truncatedPositions.map((position) => paths[position]))}\n`,
    )
  if (unreadable.size === 0) return { files: [...paths], images }
  const leftOutFiles = [...unreadable]
    .sort(([a], [b]) => a - b)
    .map(([position, reason]) => ({ file: paths[position], reason }))
  for (const line of describeLeftOutFiles(leftOutFiles)) process.stderr.write(`${line}\n`)
  process.exitCode = 1
  const readablePositions = [...paths.keys()].filter((position) => !unreadable.has(position))
  return {
    files: readablePositions.map((position) => paths[position]),
    images: selectExamples({ images, labels: new Uint8Array(paths.length) }, readablePositions)
      .images,
  }
}

/**
 * Returns the likeliest class, and a text that lists it and the runners-up with their
 * probabilities.
 */
function describeTopClasses(
  classNames: readonly string[],
  probabilities: ArrayLike<number>,
): { name: string; text: string } {
  const classes = classNames.map((name, label) => ({ name, probability: probabilities[label] }))
  const [topClass, ...runnersUp] = classes.sort((a, b) => b.probability - a.probability)
  return {
    name: topClass.name,
    text: `${formatClassProbability(topClass)}  (${runnersUp.slice(0, RUNNER_UP_COUNT).map(formatClassProbability).join(', ')})`,
  }
}

const formatClassProbability = ({ name, probability }: { name: string; probability: number }) =>
  `${name} ${(100 * probability).toFixed(1)} %`
