/*
 * Plugs the user's own data into the page: the screens for images and tables, the view for language
 * models, buttons in the page's slots, and handlers for dropped files. Most of the code is loaded
 * only when it is first needed.
 */

import { Menu } from '@mantine/core'
import { UsersRoundIcon } from 'lucide-react'
import { lazy } from 'react'
import { isEmbedded, pageTexts } from '../../../app/api/base.ts'
import { ModelItem } from '../../../app/api/dashboard.ts'
import type { PageExtra, PageState } from '../../../app/api/lab.ts'
import {
  addToLog,
  getShownOutcome,
  isUserDataScreen,
  lazyExport,
  revealViews,
  showScreen,
  useLab,
  waitForState,
} from '../../../app/api/lab.ts'
import { isShowingTextRun } from '../../../app/api/records.ts'
import { StartPageButton } from '../../../app/api/widgets.ts'
import {
  asSentence,
  findUserData,
  getModality,
  isText,
  type RunConfig,
  type TrainedModel,
} from '../../../engine/index.ts'
import {
  countImagesToEmbed,
  describeEmbeddingTime,
  MAX_EMBEDDING_THREADS,
} from '../embeddings/duration.ts'
import { getModelRelay } from '../room/model-relay.ts'
import { entryTexts } from './entry-texts.ts'
import { OwnDataButtons } from './OwnDataButtons.tsx'
import { SaveModelPageButton, saveModelPageLazily } from './SaveModelPageButton.tsx'
import { getItemKey, isOwnDataKind, ownDataKinds } from './stored/item-keys.ts'

declare module '../../../app/lab/page-state.ts' {
  interface Screens {
    teach: true
    table: true
  }
}
declare module '../../../app/lab/extras.ts' {
  interface SlotProps {
    /** beside the buttons that save the model of “Teach it together” */
    modelButtons: { name: string; trained: TrainedModel }
  }
}

/**
 * Loads and starts the background work (connect.ts). It is set by `start`, and only its first call
 * does anything.
 */
let connectOnce: () => Promise<void>
/** Set by `start`, too. */
let openModel: (file: File) => Promise<void>

/** Wraps the import of a module, so that it also waits for `connectOnce`. */
const withConnection =
  <Module,>(load: () => Promise<Module>) =>
  async () =>
    (await Promise.all([load(), connectOnce()]))[0]

const loadTextsCard = withConnection(() => import('./text/OwnTextsCard.tsx'))
const loadStoredData = withConnection(() => import('./stored/StoredData.tsx'))
const openTables = async (files: File[]) =>
  (await withConnection(() => import('./tables/own-table.ts'))()).openTables(files)
/**
 * Returns whether the files include a data set as .npz or Parquet. A checkpoint is an .npz file
 * too, but its first entry is `short.npy` or a folder. In a ZIP file, that name begins at byte 30.
 */
async function hasPackedImages(files: File[]) {
  const npzFile = files.find(({ name }) => /\.npz$/i.test(name))
  return npzFile
    ? /^(?!short\.)\w+\.npy/.test(await npzFile.slice(30, 130).text())
    : files.some(({ name }) => /\.parquet$/i.test(name))
}
async function openImages(files: File[]) {
  const { pendingDroppedFiles } = await import('./images/folder-classes.ts')
  pendingDroppedFiles.push(...files)
  showScreen('teach')
}
const LAB_FILE_NAME = /\.(onnx|npz|jsonl|jsonl\.gz)$/i
const isCollectingTexts = ({ draft }: PageState) => draft.dataset === 'own-texts'
/** Whether a data set is the user's own or a text, which this extra handles. */
const isHandledDataset = (dataset: unknown) =>
  findUserData({ dataset }) !== undefined || isText(dataset)

/** Returns whether this tab or another one in its room has begun anything with own data. */
const isOwnDataInUse = ({ screen, room, draft, run }: PageState) =>
  isUserDataScreen(screen) ||
  [draft.dataset, run?.config.dataset].some(isHandledDataset) ||
  room.classes.length > 0 ||
  room.tabs.some(({ table, passages }) => table !== null || passages !== null)

export const ownDataPage: PageExtra = {
  screens: [
    {
      name: 'teach',
      title: entryTexts.images.title,
      Content: lazy(withConnection(() => import('./images/Teach.tsx'))),
      protectedActivity: 'pictures',
      showsRun: ({ dataset }) => dataset === 'own',
      hasOwnSettings: true,
    },
    {
      name: 'table',
      title: entryTexts.table.title,
      Content: lazy(withConnection(() => import('./tables/TableScreen.tsx'))),
      protectedActivity: 'table',
      showsRun: ({ dataset }) => dataset === 'own-table',
    },
  ],
  views: [
    {
      name: 'predictions',
      label: pageTexts.views.writing,
      Content: lazy(withConnection(() => import('./text/Writing.tsx'))),
      when: isShowingTextRun,
    },
  ],
  parts: {
    /** the buttons on the start page */
    doors: {
      Content: () => (
        <StartPageButton
          icon={<UsersRoundIcon />}
          text={entryTexts.startPageButton}
          onClick={() => showScreen('teach')}
        />
      ),
    },
    belowHeader: {
      Content: lazyExport(() => import('./terms/TermsBar.tsx'), 'TermsBar'),
      when: isOwnDataInUse,
    },
    aboveForm: {
      Content: lazyExport(() => import('./run-facts/RunFacts.tsx'), 'RunFactsCard'),
      when: ({ run }) => run !== null && findUserData(run.config) !== undefined,
    },
    belowForm: { Content: OwnDataButtons },
    // The embedding time is not shown for the user's own images, which are embedded in the
    // background.
    runLength: {
      Content: EmbeddingTime,
      when: (_, { config }) => getModality(config).needsBackbone && !findUserData(config),
    },
    belowCharts: {
      Content: SaveModelPageButton,
      when: (state) => getShownOutcome(state) === 'finished' && !isText(state.run?.config.dataset),
    },
    shards: {
      Content: lazyExport(loadTextsCard, 'OwnTextsCard'),
      when: (_, { dataset }) => dataset === 'own-texts',
    },
    itemButtons: {
      Content: lazyExport(loadStoredData, 'OpenItemButton'),
      when: (_, { item }) => isOwnDataKind(item.kind),
    },
    lessonMenu: {
      Content: () => (
        <Menu.Item onClick={() => showScreen('teach')}>
          <strong>{entryTexts.images.title}</strong>
          <span className="dim small">{entryTexts.images.summary}</span>
        </Menu.Item>
      ),
    },
    modelExports: {
      Content: ({ config, model }) => (
        <ModelItem model={model} save={saveModelPageLazily}>
          {entryTexts.exportLabels[getModality(config).id]}
        </ModelItem>
      ),
    },
  },
  /** A dropped file goes to the handler with the highest `priority` that accepts it. */
  fileTypes: [
    {
      priority: 85,
      accepts: ([{ name }]) => /\.safetensors$/i.test(name),
      open: ([file]) => openModel(file),
    },
    // “Teach it together” has targets of its own, so only files that have missed them get here.
    {
      priority: 80,
      accepts: (_, { screen }) => screen === 'teach',
      open: () => addToLog('warning', entryTexts.missedTarget),
    },
    // A table may have any file name, so on its screen only the lab's own files are opened otherwise.
    {
      priority: 80,
      accepts: ([{ name }], { screen }) => screen === 'table' && !LAB_FILE_NAME.test(name),
      open: openTables,
    },
    {
      priority: 60,
      accepts: (_, state) => isCollectingTexts(state),
      open: async (files) => (await loadTextsCard()).addTextFilesAndLog(files),
    },
    { priority: 75, accepts: hasPackedImages, open: openImages },
    {
      priority: 45,
      accepts: (files) => files.some(({ type }) => type.startsWith('image/')),
      open: openImages,
    },
    {
      priority: 10,
      accepts: (files) => files.every(({ name }) => /\.(txt|md)$/i.test(name)),
      open: () => addToLog('warning', entryTexts.textsNotCollected),
    },
    {
      priority: 10,
      accepts: (files) => files.every(({ name }) => /\.(csv|tsv|xlsx?|ods)$/i.test(name)),
      open: openTables,
    },
  ],
  hasActivityBegun: (state) => state.room.classes.length > 0 || isCollectingTexts(state),
  beforeRun: (launch, tab) =>
    findUserData(launch.config) &&
    withConnection(() => import('./own-examples.ts'))().then(({ prepareOwnDataLaunch }) =>
      prepareOwnDataLaunch(launch, tab),
    ),
  start(session) {
    let connecting: Promise<void> | undefined
    connectOnce = () =>
      (connecting ??= import('./connect.ts').then(({ connectOwnData }) => connectOwnData(session)))
    openModel = async (file) =>
      (await withConnection(() => import('./open-model.ts'))()).openModelFile(file, session.tab)
    void waitForState(isOwnDataInUse).then(connectOnce)
    if (isEmbedded) return
    // A tab that joins late may be sent the model of a run that it has not seen.
    getModelRelay(session.tab).listen(() => void connectOnce())
    if (ownDataKinds.some(getItemKey)) void connectOnce()
    // The card for adding texts is among the views, so they must be visible.
    useLab.subscribe(
      (state, previous) =>
        isCollectingTexts(state) && !isCollectingTexts(previous) && revealViews(),
    )
    if (Object(history.state).screen === 'table' && !useLab.getState().lesson) showScreen('table')
  },
}

function EmbeddingTime({ config }: { config: RunConfig }) {
  const cores = useLab((state) => Math.min(state.cores, MAX_EMBEDDING_THREADS))
  return (
    <p className="wide small dim">
      {asSentence(describeEmbeddingTime(countImagesToEmbed(config), cores))}
    </p>
  )
}
