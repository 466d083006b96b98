/*
 * The texts of the screen "Teach it together". It is for pupils, so it says "pictures" for images,
 * "photo network" for the pretrained backbone, and "friends" for simulated workers.
 */

import { formatNameList } from '../../../../engine/index.ts'
import { entryTexts } from '../entry-texts.ts'

const formatPictureCount = (count: number) =>
  `${count.toLocaleString('en-US')} ${count === 1 ? 'picture' : 'pictures'}`
/** The duration is rounded, because it is estimated from a very short measurement. */
const formatDuration = (seconds: number) =>
  seconds < 90
    ? `${Math.ceil(seconds)} ${seconds <= 1 ? 'second' : 'seconds'}`
    : `${Math.round(seconds / 60)} minutes`
const formatList = (names: readonly string[]) => new Intl.ListFormat('en').format(names)

export const formatTabs = (tabs: readonly string[]) =>
  tabs.length > 3 ? `${tabs.length} tabs` : formatList(tabs)

export const teachTexts = {
  ...entryTexts.images,
  private: 'Your pictures never leave this tab. Only what the model learns from them is shared.',
  teachingBegun: (names: readonly string[]) =>
    `This room is teaching a model to recognize ${formatList(names)}.`,

  classes: 'Classes',
  firstClassesHeading: 'What should the model recognize?',
  teacherChoosesClasses:
    'Your teacher chooses what the model will recognize. Then you can bring pictures here.',
  teacherStarts: 'Your teacher starts the training.',
  firstClassesHint:
    'Choose an example, or name your own classes. Everyone in the room sees them and can add more.',
  examples: [
    ['Fish', 'Sun', 'House'],
    ['Rock', 'Paper', 'Scissors'],
    ['Cat', 'Dog'],
    ['Plastic', 'Paper', 'Glass'],
  ],
  newClass: 'New class',
  newClassExample: 'for example Rock',
  add: 'Add class',
  classNameLabel: (name: string) => `Name of class ${name}`,
  remove: (name: string) => `Remove class ${name}`,
  removeTitle: (name: string) => `Remove ${name} for everyone?`,
  removeText: (count: number | null) =>
    `The room ${count === null ? 'may have pictures' : `has ${formatPictureCount(count)}`} of this class. They come back if someone adds a class with the same name.`,
  removeNow: 'Remove',
  keep: 'Keep',

  camera: 'Camera',
  closeCamera: 'Close',
  draw: 'Draw',
  padLabelFor: (name: string) => `Paper to draw ${name} on`,
  padLabel: 'Paper to draw on',
  clearDrawing: 'Clear',
  addDrawing: 'Add',
  example: 'Example',
  exampleHint: 'Let the lab draw one for you',
  whichCamera: 'Which camera',
  unnamedCamera: (number: number) => `Camera ${number}`,
  opening: 'Opening the camera…',
  holdToCapture: 'Hold to take pictures',
  cameraLabel: (name: string) => `Camera for ${name}`,
  noCamera: 'No camera was found. Drop or choose picture files instead.',
  cameraRefused:
    'This page is not allowed to use the camera. Allow it in the address bar, or drop picture files instead.',
  cameraBusy: 'The camera does not answer. Another program may be using it.',
  /** for a page on http, if no https address of the lab is known */
  cameraNeedsHttps:
    'Browsers only allow cameras on https pages. Start the lab with --lan, or choose picture files instead.',
  /** for a page on http, if the lab also has an https address, which follows this text */
  cameraByHttps:
    'Browsers only allow cameras on https pages. Choose picture files instead, or open this page by https. If the browser warns about the certificate, choose Advanced and continue:',
  noCameraOnIphone:
    'This page came by http, where iPhones and iPads have no camera. Choose files instead: you can then take a photo or pick some from your library.',
  files: 'Files',
  filesLabel: (name: string) => `Picture files of ${name}`,
  dropHint: 'You can also drop or paste pictures here.',
  folder: 'Folder',
  folderHint:
    'Drop or choose a folder that has one subfolder for each class. You can also drop a ZIP file of it, or a data set as .npz, Parquet, .mat or LEAF’s JSON.',
  addedBefore: (count: number) =>
    `Left out ${formatPictureCount(count)} that you had added before.`,
  scaledTwice: (count: number, side: number) =>
    `This page has kept ${formatPictureCount(count)} in another size than ${side} x ${side} pixels, and scales them again. For full detail, choose the model or the size first, and then add them.`,
  /** logged when the pixel statistics for normalization cannot be measured on the user's images */
  notMeasured:
    'The tabs could not pool the mean and standard deviation of their images, so those of CIFAR-10 are used.',
  unpacking: 'Opening the files',
  reading: (progress: number, total: number) =>
    `Reading file ${progress.toLocaleString('en-US')} of ${total.toLocaleString('en-US')}…`,
  added: (classes: readonly { name: string; folder: string; pictures: readonly unknown[] }[]) =>
    `Added ${formatList(
      classes.map(
        ({ name, folder, pictures: { length } }) =>
          `${formatPictureCount(length)} of ${name}${folder === name ? '' : ` (${folder})`}`,
      ),
    )}.`,
  noFolders: 'These files are not in subfolders. Drop them onto their class instead.',
  noPictures: 'There are no pictures in this folder that can be opened.',
  nameClash: (sentence: string) =>
    `${sentence}. Rename one folder, or put their pictures together.`,
  tooManyClasses: (count: number, max: number) =>
    `With this folder there would be ${count} classes, and a model can learn ${max} at most.`,
  moreThumbnails: (count: number) => `and ${count.toLocaleString('en-US')} more`,
  thumbnailsLabel: (name: string) => `Your pictures of ${name}`,
  removedPicture: (name: string) => `Removed a picture of ${name}.`,
  removeHint: 'Remove this picture',
  removePicture: (name: string, number: number) => `Remove picture ${number} of ${name}`,
  count: formatPictureCount,

  countsTitle: 'Who has how many',
  countsHelp: 'These numbers stay in your browser. Other devices only learn a rounded total.',
  friend: (number: number) => `friend ${number}`,
  friendsHelp: (classNames: readonly string[]) =>
    `You are alone, so simulated friends have drawn ${formatList(classNames)}. Draw something else, and train with them.`,
  all: 'all',
  hiddenCount: (tabName: string) => `${tabName}: known only on its own device`,
  countCell: (tabName: string, count: number, name: string) =>
    `${tabName}: ${formatPictureCount(count)} of ${name}`,

  train: 'Train',
  trainTogether: 'Train together',
  trainAgain: 'Train again',
  stop: 'Stop',
  progress: 'Progress of the training',
  preparing: 'Getting ready…',
  training: (tabs: number, progress: string) =>
    `${tabs === 1 ? 'This tab trains' : `${tabs} tabs train together`}: ${progress}`,
  trainingWithFriends: (friends: number, progress: string) =>
    `You train with ${friends === 1 ? 'a friend' : `${friends} friends`}: ${progress}`,
  otherRun: 'This room is training something else. Stop that run, or wait until it has finished.',
  outcome: (accuracy: string, areOwn: boolean) =>
    `Done. The model gets ${accuracy} of ${areOwn ? 'your' : 'the'} test pictures right.`,
  oneClass: 'Add a second class, so that the model has something to choose from.',
  classesWithoutPictures: (names: readonly string[]) =>
    `First draw or take some pictures of ${formatList(names)}. Twenty per class are plenty.`,
  tabsHaveTooFew: (names: readonly string[], min: number) =>
    `Only tabs with ${min} pictures or more can train. Add some of ${formatList(names)}.`,
  smallClassHint: (name: string, count: number, recommendedCount: number) =>
    `${name} has only ${formatPictureCount(count)}. With ${recommendedCount} or more, the model learns it better.`,
  onlyWatching: (min: number) =>
    `This tab has fewer than ${min} pictures, so it will only watch, and get the model at the end.`,

  backbone: {
    use: 'Start from the photo network',
    help: 'It has seen millions of photos, so ten of each class are often enough. It looks at yours in this tab. DINOv2 by Meta AI, Apache License 2.0.',
    loading: (loadedBytes: number, bytes: number) =>
      `Getting the photo network: ${Math.floor(loadedBytes / 1e6)} of ${Math.round(bytes / 1e6)} MB`,
    serverDownloading:
      'The lab is still downloading the photo network. You can train without it, but will need many more pictures.',
    missing:
      'This tab could not get the photo network. Without it, you will need many more pictures.',
    credit: 'This model uses DINOv2 by Meta AI, Apache License 2.0.',
    fineTune: 'Fine-tune the photo network',
    fineTuneHelp:
      'You have enough pictures to adapt the network itself (LoRA). That often mends some mistakes, and takes a few minutes.',
    tryAgain: 'Try again',
    embedding: (count: number) => `Looking at ${formatPictureCount(count)}…`,
    cancel: 'Cancel',
    waitingForEmbeddings: (self: boolean, others: readonly string[]) =>
      `Training begins when the photo network has seen all pictures in ${formatTabs([...(self ? ['this tab'] : []), ...others])}.`,
    missingInTabs: (names: readonly string[]) =>
      `The photo network is missing in ${formatTabs(names)}, so the model starts from scratch and needs more pictures.`,
  },
  largeImages: 'Look closely',
  smallImagesHint:
    'The model learns from 32 x 32 pixels of each picture. If things are small in your pictures, let it look closely.',
  largeImagesHint: (seconds: number) =>
    `The model learns from 64 x 64 pixels of each picture, so that it sees small things too. ${seconds > 0 ? `That takes about ${formatDuration(seconds)}.` : ''}`.trim(),
  tooSlow: (name: string | null, seconds: number) =>
    `${name ?? 'This tab'} would need about ${formatDuration(seconds)} for 64 x 64 pixels of each picture, so the model learns from 32 x 32.`,

  tryIt: 'Try it',
  tryEmpty: 'After training, show the model something here and see what it says.',
  tryFile: 'A picture to try',
  picture: 'Picture',
  shownImageLabel: 'the picture that the models see',
  noAnswer: (reason: string) => `The model cannot answer: ${reason}`,
  yourModel: 'Your model',
  together: 'Taught together',
  own: 'This tab’s model',
  alone: 'Your pictures alone',
  aloneTraining: 'For comparison, another model is now learning from your pictures alone.',
  modelsAgree: (name: string) => `Both say ${name}.`,
  modelsDiffer: (together: string, alone: string) =>
    `Without the others, your model would have said ${alone} instead of ${together}.`,

  /** the picture of a result that a pupil can save */
  card: {
    save: 'Card',
    /** stands for the pupil's name if their tab has none */
    you: 'Somebody',
    hint: 'A picture of this answer, and of what you have taught the others',
    file: 'taught-together',
    taught: (name: string, taught: readonly string[], others: number) =>
      taught.length === 0
        ? `${name} learned this from ${others} ${others === 1 ? 'other' : 'others'}.`
        : `${name} taught ${formatList(taught)}${others === 0 ? '' : ` to ${others} ${others === 1 ? 'other' : 'others'}`}.`,
    privacyNote: 'No picture left this device.',
    noCanvas: 'this browser cannot draw pictures',
  },
  exportHeading: 'Take it along',
  openModel: 'Open a model…',
  openFile: 'safetensors file of a model',
  notOpened: (file: string, reason: string) => `${file}: ${reason}`,
  continuesFrom: (file: string) => `Training will continue from ${file}.`,
  unknownSplit:
    'It was trained elsewhere. To train it further, add folders named train and test, with test pictures that are new to it.',
  startFromScratch: 'Start from scratch',
  page: 'Web page',
  pageHint:
    'A single file that recognizes things by camera or in pictures, offline and without the lab',
  storedName: (imageCount: number, classNames: string[]) =>
    `${formatNameList(classNames) || 'No classes'} (${formatPictureCount(imageCount)})`,
  modelLost: (reason: string) =>
    `The model from before the reload ${reason}. Train again to get a new one.`,
  noPage: (reason: string) => `The page could not be made: ${reason}`,
} as const
