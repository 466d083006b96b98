import { entryTexts } from '../entry-texts.ts'

const pictures = (count: number) =>
  `${count.toLocaleString('en-US')} ${count === 1 ? 'picture' : 'pictures'}`
/** Rounded, because it is measured within a moment. */
const duration = (seconds: number) =>
  seconds < 90
    ? `${Math.ceil(seconds)} ${seconds <= 1 ? 'second' : 'seconds'}`
    : `${Math.round(seconds / 60)} minutes`
const listed = (names: readonly string[]) => new Intl.ListFormat('en').format(names)

const some = (tabs: readonly string[]) => (tabs.length > 3 ? `${tabs.length} tabs` : listed(tabs))

/** “Teach it together”: a model of everybody's own pictures. */
export const teachTexts = {
  ...entryTexts.images,
  private: 'Your pictures never leave this tab. Only what the model learns from them is shared.',
  begun: (names: readonly string[]) =>
    `This room is teaching a model to recognize ${listed(names)}.`,

  classes: 'Classes',
  ask: 'What should the model recognize?',
  askTeacher:
    'Your teacher chooses what the model will recognize. Then you can bring pictures here.',
  steered: 'Your teacher starts the training.',
  askMore:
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
  nameOf: (name: string) => `Name of class ${name}`,
  remove: (name: string) => `Remove class ${name}`,
  removeTitle: (name: string) => `Remove ${name} for everyone?`,
  removeText: (count: number) =>
    `The room has ${pictures(count)} of this class. They come back if someone adds a class with the same name.`,
  removeNow: 'Remove',
  keep: 'Keep',

  camera: 'Camera',
  closeCamera: 'Close',
  draw: 'Draw',
  paperFor: (name: string) => `Paper to draw ${name} on`,
  paper: 'Paper to draw on',
  wipe: 'Clear',
  keepDrawing: 'Add',
  example: 'Example',
  exampleHint: 'Let the lab draw one for you',
  whichCamera: 'Which camera',
  someCamera: (number: number) => `Camera ${number}`,
  opening: 'Opening the camera…',
  hold: 'Hold to take pictures',
  cameraOf: (name: string) => `Camera for ${name}`,
  noCamera: 'No camera was found. Drop or choose picture files instead.',
  cameraRefused:
    'This page is not allowed to use the camera. Allow it in the address bar, or drop picture files instead.',
  cameraBusy: 'The camera does not answer. Another program may be using it.',
  cameraNeedsHttps:
    'Browsers only allow cameras on https pages. Start the lab with --lan, or choose picture files instead.',
  cameraByHttps:
    'Browsers only allow cameras on https pages. Choose picture files instead, or open this page by https. If the browser warns about the certificate, choose Advanced and continue:',
  noCameraOnIphone:
    'This page came by http, where iPhones and iPads have no camera. Choose files instead: you can then take a photo or pick some from your library.',
  files: 'Files',
  filesOf: (name: string) => `Picture files of ${name}`,
  dropHint: 'You can also drop or paste pictures here.',
  folder: 'Folder',
  folderHint:
    'Drop or choose a folder that has one subfolder for each class. You can also drop a ZIP file of it, or a data set as .npz, Parquet, .mat or LEAF’s JSON.',
  usedTogether:
    'Training and test images are used together here, and a fifth of all is set aside to test',
  scaledTwice: (count: number, side: number) =>
    `This page has kept ${pictures(count)} in another size than ${side} x ${side} pixels, and scales them again. For full detail, choose the model or the size first, and then add them.`,
  notMeasured:
    'Real tabs tell each other nothing about their images, so these are normalized with the statistics of CIFAR-10.',
  unpacking: 'Opening the files',
  reading: (done: number, total: number) =>
    `Reading file ${done.toLocaleString('en-US')} of ${total.toLocaleString('en-US')}…`,
  added: (classes: readonly { name: string; folder: string; pictures: readonly unknown[] }[]) =>
    `Added ${listed(
      classes.map(
        ({ name, folder, pictures: { length } }) =>
          `${pictures(length)} of ${name}${folder === name ? '' : ` (${folder})`}`,
      ),
    )}.`,
  noFolders: 'These files are not in subfolders. Drop them onto their class instead.',
  noPictures: 'There are no pictures in this folder that can be opened.',
  alike: (sentence: string) => `${sentence}. Rename one folder, or put their pictures together.`,
  tooMany: (count: number, most: number) =>
    `With this folder there would be ${count} classes, and a model can learn ${most} at most.`,
  more: (count: number) => `and ${count.toLocaleString('en-US')} more`,
  picturesOf: (name: string) => `Your pictures of ${name}`,
  removedPicture: (name: string) => `Removed a picture of ${name}.`,
  removeHint: 'Remove this picture',
  removePicture: (name: string, number: number) => `Remove picture ${number} of ${name}`,
  count: pictures,

  people: 'Who has how many',
  peopleHelp: 'Tabs only tell each other how many pictures they have of each class.',
  friend: (number: number) => `friend ${number}`,
  friendsHelp: (things: readonly string[]) =>
    `You are alone, so simulated friends have drawn ${listed(things)}. Draw something else, and train with them.`,
  all: 'all',
  countOf: (who: string, count: number, name: string) => `${who}: ${pictures(count)} of ${name}`,

  train: 'Train',
  trainTogether: 'Train together',
  trainAgain: 'Train again',
  stop: 'Stop',
  progress: 'Progress of the training',
  preparing: 'Getting ready…',
  training: (tabs: number, done: string) =>
    `${tabs === 1 ? 'This tab trains' : `${tabs} tabs train together`}: ${done}`,
  trainingWithFriends: (friends: number, done: string) =>
    `You train with ${friends === 1 ? 'a friend' : `${friends} friends`}: ${done}`,
  otherRun: 'This room is training something else. Stop that run, or wait until it has finished.',
  outcome: (accuracy: string) => `Done. The model gets ${accuracy} of the test pictures right.`,
  oneClass: 'Add a second class, so that the model has something to choose from.',
  without: (names: readonly string[]) =>
    `First draw or take some pictures of ${listed(names)}. Twenty per class are plenty.`,
  tooFew: (names: readonly string[], fewest: number) =>
    `Only tabs with ${fewest} pictures or more can train. Add some of ${listed(names)}.`,
  few: (name: string, count: number, enough: number) =>
    `${name} has only ${pictures(count)}. With ${enough} or more, the model learns it better.`,
  watch: (fewest: number) =>
    `This tab has fewer than ${fewest} pictures, so it will only watch, and get the model at the end.`,

  photos: {
    use: 'Start from the photo network',
    help: 'It has seen millions of photos, so ten of each class are often enough. It looks at yours in this tab. DINOv2 by Meta AI, Apache License 2.0.',
    loading: (got: number, bytes: number) =>
      `Getting the photo network: ${Math.floor(got / 1e6)} of ${Math.round(bytes / 1e6)} MB`,
    onItsWay:
      'The lab is still downloading the photo network. You can train without it, but will need many more pictures.',
    missing:
      'This tab could not get the photo network. Without it, you will need many more pictures.',
    credit: 'This model uses DINOv2 by Meta AI, Apache License 2.0.',
    fineTune: 'Fine-tune the photo network',
    fineTuneHelp:
      'You have enough pictures to adapt the network itself (LoRA). That often mends some mistakes, and takes a few minutes.',
    again: 'Try again',
    looking: (count: number) => `Looking at ${pictures(count)}…`,
    cancel: 'Cancel',
    begins: (self: boolean, others: readonly string[]) =>
      `Training begins when the photo network has seen all pictures in ${some([...(self ? ['this tab'] : []), ...others])}.`,
    lacking: (names: readonly string[]) =>
      `The photo network is missing in ${some(names)}, so the model starts from scratch and needs more pictures.`,
  },
  closely: 'Look closely',
  usualSize:
    'The model learns from 32 x 32 pixels of each picture. If things are small in your pictures, let it look closely.',
  closeSize: (seconds: number) =>
    `The model learns from 64 x 64 pixels of each picture, so that it sees small things too. ${seconds > 0 ? `That takes about ${duration(seconds)}.` : ''}`.trim(),
  tooSlow: (name: string | null, seconds: number) =>
    `${name ?? 'This tab'} would need about ${duration(seconds)} for 64 x 64 pixels of each picture, so the model learns from 32 x 32.`,

  tryIt: 'Try it',
  tryEmpty: 'After training, show the model something here and see what it says.',
  tryFile: 'A picture to try',
  picture: 'Picture',
  shown: 'the picture that the models see',
  noAnswer: (reason: string) => `The model cannot answer: ${reason}`,
  yourModel: 'Your model',
  together: 'Taught together',
  own: 'This tab’s model',
  alone: 'Your pictures alone',
  aloneTraining: 'For comparison, another model is now learning from your pictures alone.',
  same: (name: string) => `Both say ${name}.`,
  differs: (together: string, alone: string) =>
    `Without the others, your model would have said ${alone} instead of ${together}.`,

  card: {
    save: 'Card',
    you: 'Somebody',
    hint: 'A picture of this answer, and of what you have taught the others',
    file: 'taught-together',
    taught: (name: string, taught: readonly string[], others: number) =>
      taught.length === 0
        ? `${name} learned this from ${others} ${others === 1 ? 'other' : 'others'}.`
        : `${name} taught ${listed(taught)}${others === 0 ? '' : ` to ${others} ${others === 1 ? 'other' : 'others'}`}.`,
    kept: 'No picture left this device.',
    noCanvas: 'this browser cannot draw pictures',
  },
  take: 'Take it along',
  openModel: 'Open a model…',
  openFile: 'safetensors file of a model',
  notOpened: (file: string, reason: string) => `${file}: ${reason}`,
  /** goes on from the name of a file */
  onlyPictures: (model: string) =>
    `has the model ${model}, which learns text; to write with it, open it on the dashboard, in the view Writing`,
  goesOn: (file: string) => `Training will continue from ${file}.`,
  afresh: 'Start from scratch',
  page: 'Web page',
  pageHint:
    'A single file that recognizes things by camera or in pictures, offline and without the lab',
  yours: 'your pictures and models',
  modelLost: (reason: string) =>
    `The model from before the reload ${reason}. Train again to get a new one.`,
  noPage: (reason: string) => `The page could not be made: ${reason}`,
} as const
