/** The texts of the view that shows predictions on test images. */
export const predictionTexts = {
  title: 'Predictions',
  help: 'What this worker’s model and the averaged model see in the test images, and some of the images that the worker learns from.',
  empty: 'When a run starts, test images and the models’ answers appear here.',
  emptyWatching:
    'This tab is not taking part in the run. Images and predictions stay in the tabs that train.',
  noClasses: 'A regression has no classes to confuse. Its R², RMSE and MAE are under Charts.',
  emptyRecording:
    'This recording has no images or predictions. They stay in the browser that did the training, and are not part of metrics files.',
  workerChoice: 'Whose predictions',
  after: (stepText: string) => `after ${stepText}`,
  noneYet: 'no evaluation yet',
  averaged: 'the averaged model',
  averagedShort: 'avg',
  /** The strip is the row of test images with the models' answers. */
  strip: 'Test images',
  stripUnit: 'the same for all workers',
  stripHelp:
    'No worker trains on these images. Below each one: the answer of this worker’s model, then that of the averaged model, and how sure each is. ✓ is correct, ✗ is wrong.',
  imageLabel: (name: string) => `picture of class ${name}`,
  right: 'right',
  wrong: 'wrong',
  prediction: (modelName: string, name: string, confidence: string, isCorrect: boolean) =>
    `${modelName}: ${name}, ${confidence} sure, ${isCorrect ? 'right' : 'wrong'}`,
  confusion: 'Confusion matrix',
  modelChoice: 'Whose confusion matrix',
  confusionHelp:
    'Each row stands for the test images of one class, each column for an answer of the model. Correct answers are on the diagonal; a dark cell elsewhere is a common mistake.',
  matrix: 'Test images by actual and predicted class; use the arrow keys to move between cells',
  map: 'map of a matrix',
  predictedAxis: 'said →',
  actualAxis: 'actual ↓',
  mapAxes: 'Rows: the true class. Columns: what the model says.',
  cell: (count: string, total: string, actual: string, predicted: string) =>
    actual === predicted
      ? `${count} of ${total} images of class ${actual} are recognized`
      : `${count} of ${total} images of class ${actual} are mistaken for ${predicted}`,
  cellHint: 'Point at a cell, or use the arrow keys to move between cells.',
  mistakes: 'Most frequent mistakes',
  noMistakes: 'None.',
  mistakenFor: 'mistaken for',
  countOfTotal: (count: string, total: string) => `${count} of ${total}`,
  shardTitle: (name: string) => `Images of ${name}`,
  shardUnit: (count: number, total: string) => `${count} of ${total}, chosen at random`,
  shardHelp:
    'Some of the images that this worker trains on, with their labels. They never leave its tab.',
} as const
