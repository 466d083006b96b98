/** The texts that belong to the page as a whole, or that several of its components share. */
export const pageTexts = {
  skip: 'Skip to the charts',
  regions: {
    areas: 'Parts of the dashboard',
    form: 'Run configuration',
    controls: 'Run controls',
    workers: 'Workers',
    xAxis: 'Horizontal axis of the charts',
  },
  tabs: { run: 'Run', views: 'Views' },
  views: {
    label: 'Views',
    charts: 'Charts',
    compare: 'Compare',
    predictions: 'Predictions',
    /** takes the place of predictions in runs that learn from text */
    writing: 'Writing',
    workers: 'Workers',
    class: 'Class',
    runs: 'Runs',
    method: 'Update rule',
    assignment: 'Assignment',
    loading: 'Loading…',
  },
  storageBlocked:
    'This browser blocks site data, so names, runs and lesson drafts are lost when you close or reload this tab.',
  /** `dataName` names the user's data, such as "your texts" */
  notStored: (dataName: string, reason: string) =>
    `If you reload or close this tab, ${dataName} will be lost, because they could not be stored: ${reason}.`,
  localStorageContents: 'your tab’s name and its rooms',
  threadCrashed: (reason: string, wasRestarted: boolean) =>
    `Training crashed in this tab: ${reason}. ${wasRestarted ? 'It has been restarted.' : 'Reload this tab.'}`,
  threadUnresponsive:
    'Training has not answered in this tab for a minute. It may be busy with a very large batch, or hang.',
  chunkLoadFailed:
    'A part of the lab could not be loaded: its server is away, or has a new version. Save your model under “Export”, then reload this page.',
  restartThread: 'Restart training',
  uncaughtError: (message: string) => `Something went wrong on this page: ${message}`,
  failedPart: {
    title: (name: string) => `“${name}” cannot be shown.`,
    again: 'Try again',
    reload: 'Reload page',
    copy: 'Copy details',
    copied: 'Copied',
    /** names of parts that have no heading */
    page: 'Page',
    header: 'Header',
    footer: 'Footer',
    dialogs: 'Messages',
    toCharts: 'Show charts',
  },
  badAddress: 'Parts of this page’s address were ignored:',
  worker: (rank: number) => `worker ${rank}`,
  /** The badges beside a tab's name. */
  tags: { you: 'you', host: 'host', hidden: 'hidden', headless: 'no browser' },
  headlessHint: 'A program that trains along without a browser, started with “lab worker”.',
  simulated: 'simulated',
  /** What a tab is doing. */
  status: {
    here: 'in the room',
    lost: 'gone',
    out: 'no longer in this run',
    /** the tab is joining a run that has already started */
    joining: 'joining',
    training: 'training',
    paused: 'paused',
    preparing: 'getting ready',
    ready: 'ready',
    finished: 'finished',
    stopped: 'stopped',
    recorded: 'recorded',
    next: 'joins the next run',
    sitsOut: 'sits out',
    occupied: 'doing something else',
    busy: 'running its own simulated workers',
  },
  shortStatus: { lost: 'gone', waiting: 'waiting' },
  waitingFor: (name: string) => `waiting for ${name}`,
  empty: {
    topology: 'Connecting to the room.',
    log: 'Nothing has happened yet.',
  },
  removed: {
    title: 'The host has removed this tab from the room',
    text: 'It no longer takes part in runs. What it has measured so far stays on screen.',
    comeBack: 'Come back as a new visitor',
    stay: 'Stay out',
    hint: 'The host has removed this tab from the room, so it cannot control runs',
  },
  phoneNote: (hasOthers: boolean) =>
    hasOthers
      ? 'If this phone locks, the others go on without it.'
      : 'If this phone locks, training waits for it.',
  /**
   * The keys answer whether the phone's screen may turn off during training. The values are the
   * warnings.
   */
  screen: {
    no: null,
    'until tapped': 'Tap this page once: the browser keeps the screen on only after a tap.',
    yes: 'The screen may go dark, because this phone does not keep it on. Perhaps its battery is low.',
  },
  tabWasSuspended: (duration: string, consequence: string) =>
    `This tab was hidden, and the browser stopped it for ${duration} to save energy. ${consequence} To keep a run going, leave its tab in sight, or open a second tab.`,
  slowHiddenTabs: (slowdown: number) =>
    `Hidden tabs compute ${slowdown.toFixed(1)} times as long as this one, and every round waits for them. A covered window counts as hidden too. Drag each tab into a small window of its own, and make this window narrow enough to leave them in sight; the run goes on.`,
  nothingLost: 'The run goes on where it was.',
  othersContinued: 'The others went on without it meanwhile.',
  hiddenWarning:
    'Browsers throttle hidden tabs, and this one was hidden. Training continued in the background.',
  log: 'Log',
  undo: 'Undo',
  threadStartFailed:
    'A part of the lab could not be loaded, or memory ran out. Reload the page and try again.',
  unreadableDrop: 'What you dropped cannot be read here. Save it as a file first.',
  dismiss: 'Dismiss',
  close: 'Close',
} as const
