export const importTexts = {
  file: 'ONNX file',
  normalization: {
    label: 'Normalization',
    help: 'The mean and standard deviation with which pixels are normalized. A pretrained model wants those that it was trained with.',
    names: {
      dataset: 'That of the data set',
      imagenet: 'ImageNet',
      none: 'None: pixels from 0 to 1',
    } as Record<string, string>,
  },
  reading: (file: string) => `Reading and checking ${file}…`,
  opened: (file: string) => `${file} is the model of the next run on images.`,
  hasSaved: (file: string) => `This browser has an imported model with the name ${file}.`,
  useSaved: 'Use it',
  missingExternalFile: (file: string, other: string) =>
    `${file} has its weights in ${other}. Drop both files together.`,
  noWeights:
    'This tab has the layers of the imported model, but not its weights, so the run begins from random ones. Drop its file to begin from those.',
}
