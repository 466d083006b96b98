import { Menu } from '@mantine/core'
import { UsersRoundIcon } from 'lucide-react'
import { lazy } from 'react'
import { isEmbedded, pageTexts } from '../../../app/api/base.ts'
import { ModelItem } from '../../../app/api/dashboard.ts'
import type { PageExtra, PageState } from '../../../app/api/lab.ts'
import {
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
import { savePageLater, TakeAlong } from './TakeAlong.tsx'
import { hasStoredData } from './tab-store.ts'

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

/** Connects this extra with the page's tab. Set by `start`; only the first call does anything. */
let connect: () => Promise<void>

/** Loads a module of this extra, once the extra follows the page. */
const connected =
  <Module,>(load: () => Promise<Module>) =>
  async () =>
    (await Promise.all([load(), connect()]))[0]

const textsCard = connected(() => import('./text/OwnTextsCard.tsx'))
const openTables = async (files: File[]) =>
  (await connected(() => import('./tables/own-table.ts'))()).openTables(files)
/**
 * A checkpoint is an .npz file too, but begins with `short.npy` or a folder. The name of a ZIP
 * file's first entry begins at byte 30.
 */
async function hasPacked(files: File[]) {
  const npz = files.find(({ name }) => /\.npz$/i.test(name))
  return npz
    ? /^(?!short\.)\w+\.npy/.test(await npz.slice(30, 130).text())
    : files.some(({ name }) => /\.parquet$/i.test(name))
}
async function openPacked(files: File[]) {
  const { waitingFiles } = await import('./images/folder-classes.ts')
  waitingFiles.push(...files)
  showScreen('teach')
}
const collectsTexts = ({ draft }: PageState) => draft.dataset === 'own-texts'
const isOfUse = (dataset: unknown) => findUserData({ dataset }) !== undefined || isText(dataset)

/** Whether this tab or another one in its room has begun anything with own data. */
const isWanted = ({ screen, room, draft, run }: PageState) =>
  isUserDataScreen(screen) ||
  [draft.dataset, run?.config.dataset].some(isOfUse) ||
  room.classes.length > 0 ||
  room.tabs.some(({ table, passages }) => table !== null || passages !== null)

export const ownDataPage: PageExtra = {
  screens: [
    {
      name: 'teach',
      title: entryTexts.images.title,
      Content: lazy(connected(() => import('./images/Teach.tsx'))),
      protectedActivity: 'pictures',
      showsRun: ({ dataset }) => dataset === 'own',
      hasOwnSettings: true,
    },
    {
      name: 'table',
      title: entryTexts.table.title,
      Content: lazy(connected(() => import('./tables/TableScreen.tsx'))),
      protectedActivity: 'table',
      showsRun: ({ dataset }) => dataset === 'own-table',
    },
  ],
  views: [
    {
      name: 'predictions',
      label: pageTexts.views.writing,
      Content: lazy(connected(() => import('./text/Writing.tsx'))),
      when: isShowingTextRun,
    },
  ],
  parts: {
    doors: {
      Content: () => (
        <StartPageButton
          icon={<UsersRoundIcon />}
          text={entryTexts.door}
          onClick={() => showScreen('teach')}
        />
      ),
    },
    belowForm: { Content: OwnDataButtons },
    // Own images have their embeddings already.
    runLength: {
      Content: EmbeddingTime,
      when: (_, { config }) => getModality(config).needsBackbone && !findUserData(config),
    },
    belowCharts: {
      Content: TakeAlong,
      when: (state) => getShownOutcome(state) === 'finished' && !isText(state.run?.config.dataset),
    },
    shards: {
      Content: lazyExport(textsCard, 'OwnTextsCard'),
      when: (_, { dataset }) => dataset === 'own-texts',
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
        <ModelItem model={model} save={savePageLater}>
          {entryTexts.pages[getModality(config).id]}
        </ModelItem>
      ),
    },
  },
  fileTypes: [
    // “Teach it together” accepts images on a class only. Dropped elsewhere, they are ignored.
    { priority: 100, accepts: (_, { screen }) => screen === 'teach', open() {} },
    { priority: 80, accepts: (_, { screen }) => screen === 'table', open: openTables },
    {
      priority: 60,
      accepts: (_, state) => collectsTexts(state),
      open: async (files) => (await textsCard()).takeTextFiles(files),
    },
    { priority: 75, accepts: hasPacked, open: openPacked },
    {
      priority: 10,
      accepts: (files) => files.every(({ name }) => /\.(csv|tsv|xlsx?|ods)$/i.test(name)),
      open: openTables,
    },
  ],
  hasActivityBegun: (state) => state.room.classes.length > 0 || collectsTexts(state),
  beforeRun: (launch, tab) =>
    findUserData(launch.config) &&
    connected(() => import('./own-examples.ts'))().then(({ withOwnData }) =>
      withOwnData(launch, tab),
    ),
  start(session) {
    let connecting: Promise<void> | undefined
    connect = () =>
      (connecting ??= import('./connect.ts').then(({ connectOwnData }) => connectOwnData(session)))
    void waitForState(isWanted).then(connect)
    if (isEmbedded) return
    // A latecomer may be sent the model of a run that it has not seen.
    getModelRelay(session.tab).listen(() => void connect())
    void hasStoredData().then((isStored) => (isStored ? connect() : undefined))
    // The views have the place for people's own texts.
    useLab.subscribe(
      (state, before) => collectsTexts(state) && !collectsTexts(before) && revealViews(),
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
