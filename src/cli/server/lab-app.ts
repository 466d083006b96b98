import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isIP } from 'node:net'
import path from 'node:path'
import express, { type ErrorRequestHandler, type Express, Router } from 'express'
import compressedStatic from 'express-static-gzip'
import { FORMER_ASSETS, placeFor } from '../../../setup/places.mjs'
import { BACKBONE_PENDING_STATUS, BACKBONE_PROGRESS_HEADER } from '../../cluster/index.ts'
import { backbone, speeches } from '../../engine/index.ts'
import { type LabSettings, LOCAL_STUN_HEADER, SETTINGS_FILE } from '../../p2p/index.ts'
import { BACKBONE } from '../datasets/backbone.ts'
import { isPackage, ownDatasetsFolder } from '../system/paths.ts'
import { DatasetBoard } from './dataset-board.ts'
import { framedBy } from './headers.ts'
import { manualRoute } from './manual.ts'
import { mountPeerServer } from './peer-server.ts'
import { createSettingsRoute } from './settings-route.ts'
import { visitorRoutes } from './visitors.ts'

export interface LabApp {
  app: Express
  board: DatasetBoard
  close(): Promise<void>
}

export interface LabAppOptions {
  /** folder of prepared data sets */
  datasets: string
  /** folder of the built lab; null where Vite serves the pages */
  built: string | null
  /** folder with the assets of earlier builds */
  formerAssets?: string
  /** Settings for the page that sends this request. */
  settings?: (request: IncomingMessage) => LabSettings
  /** host names besides localhost: of this lab, and of pages elsewhere that use its signaling */
  allow?: readonly string[]
  /** whether pages are offered the backbone, which is downloaded on first use; default: no */
  photos?: boolean
  /** what the program that has started the server answers itself */
  routes?: Router
}

/**
 * Everything that the lab serves on one HTTP server: signaling, data sets and their status, and the
 * built pages.
 */
export function createLabApp(
  server: Server,
  {
    datasets,
    built,
    formerAssets = placeFor(FORMER_ASSETS),
    settings = () => ({}),
    allow = [],
    photos,
    routes,
  }: LabAppOptions,
): LabApp {
  const app = express()
  app.disable('x-powered-by')
  const board = new DatasetBoard(datasets, photos)
  app.use((request, response, next) => {
    const refusal = refusalOf(request, allow)
    if (refusal !== null) return void response.status(403).type('text').send(refusal)
    // Vite's development server puts inline scripts into pages, which the policy would forbid.
    if (built !== null) response.set(framedBy(ancestorsOf(request.url, allow)))
    next()
  })
  // Only pages that --allow names get this far. They can load the library, and what it reads.
  app.use(
    ['/library', '/datasets', `/${SETTINGS_FILE}`],
    ({ headers: { origin }, method }, response, next) => {
      response.vary('Origin')
      if (origin)
        response.set({
          'Access-Control-Allow-Origin': origin,
          'Access-Control-Allow-Headers': 'Range',
          'Access-Control-Expose-Headers': `Content-Range, ${BACKBONE_PROGRESS_HEADER}, ${LOCAL_STUN_HEADER}`,
        })
      if (method === 'OPTIONS') response.sendStatus(204)
      else next()
    },
  )
  const closePeerServer = mountPeerServer(app, server, (request) => refusalOf(request, allow))
  // Takes precedence over the file of this name in the build, which is for static hosts.
  const settingsRoute = createSettingsRoute(settings)
  app.use(settingsRoute.router)
  app.use(visitorRoutes())
  if (routes) app.use(routes)
  app.use(datasetRoutes(datasets, board))
  // Some programs encode the # of a link, so that browsers take the room for a page.
  app.get(/^\/%23/, (request, response) =>
    response.redirect(request.originalUrl.replace(/^\/%23/, '/#')),
  )
  if (built !== null) {
    // Assets have a hash of their content in their name, so browsers may keep them forever. Pages
    // must be checked each time.
    app.use('/assets', builtFiles(path.join(built, 'assets'), { immutable: true, maxAge: '1y' }))
    // The handler above has set an encoding if the file was compressed in the build with which it
    // started.
    const setHeaders = (response: ServerResponse) => response.removeHeader('Content-Encoding')
    app.use(
      '/assets',
      express.static(formerAssets, { immutable: true, maxAge: '1y', index: false, setHeaders }),
    )
    app.use(
      builtFiles(built, {
        setHeaders: (response) => response.setHeader('Cache-Control', 'no-cache'),
      }),
    )
    if (!isPackage) app.use('/manual', manualRoute())
    app.use(
      (request, response) =>
        void response.status(404).type('text').send(`${request.path} is not there\n`),
    )
  }
  app.use(answerError)
  return {
    app,
    board,
    async close() {
      closePeerServer()
      await Promise.all([board.close(), settingsRoute.close()])
    },
  }
}

/**
 * Only an embedded page, which is in no room and stores nothing, may be in a frame: of pages on
 * this computer, and of hosts that `--allow` names.
 */
function ancestorsOf(url: string, allow: readonly string[]): string[] {
  const [, query] = /^\/(?:index\.html)?(\?[^#]*)$/.exec(url) ?? []
  if (!new URLSearchParams(query).has('embed')) return []
  return ["'self'", ...['localhost', '127.0.0.1', ...allow].map((name) => `${name}:*`)]
}

/**
 * Sends each file as the build has compressed it, if the browser takes that. Over plain http,
 * browsers take gzip only.
 */
function builtFiles(
  folder: string,
  serveStatic: compressedStatic.ExpressStaticGzipOptions['serveStatic'],
) {
  return compressedStatic(folder, { enableBrotli: true, orderPreference: ['br'], serveStatic })
}

const answerError: ErrorRequestHandler = (
  error: Error & { status?: number; headers?: Record<string, string> },
  _request,
  response,
  next,
) => {
  if (response.headersSent) return next(error)
  response
    .status(error.status ?? 500)
    .set(error.headers ?? {})
    .json({ error: error.message })
}

/**
 * Says why a request is refused; null if it is allowed. Any web page can make its visitor's browser
 * send requests to this computer, in two ways:
 * - The page's own host name can be changed to mean 127.0.0.1 (DNS rebinding). So `Host` must be a
 *   name of this lab. IP addresses are always allowed, because they cannot be rebound.
 * - Browsers let any page open a WebSocket to any host. So `Origin` must be the lab itself.
 *   Programs other than browsers send no `Origin`.
 * @param allow host names besides localhost: of this lab, and of pages elsewhere that use its
 * signaling
 */
function refusalOf(
  { headers }: Pick<IncomingMessage, 'headers'>,
  allow: readonly string[],
): string | null {
  const host = urlOf(`http://${headers.host}`)
  if (!host || !(isOwn(host.hostname) || allow.includes(host.hostname)))
    return `This lab does not know itself as ${shown(headers.host)}. Open it at the address that its terminal shows, or start it with --allow ${host?.hostname ?? 'NAME'}.\n`
  if (headers.origin === undefined) return null
  const origin = urlOf(headers.origin)
  // Both are parsed with the same scheme, because the scheme decides which port may be left out.
  if (
    origin &&
    (origin.host === urlOf(`${origin.protocol}//${headers.host}`)?.host ||
      allow.includes(origin.hostname))
  )
    return null
  return `Pages of ${shown(headers.origin)} may not use this lab. If they should, start it with --allow ${origin?.hostname || 'NAME'}.\n`
}

const isOwn = (name: string) =>
  name === 'localhost' || name.endsWith('.localhost') || isIP(name.replace(/^\[|\]$/g, '')) !== 0

const urlOf = (text: string) => (URL.canParse(text) ? new URL(text) : null)

const shown = (text = 'nothing') => JSON.stringify(text.slice(0, 100))

/**
 * `GET /api/datasets` (DatasetStatuses), `POST /api/datasets/<name>`, and `/datasets/<name>/<file>`
 * with HTTP ranges.
 */
function datasetRoutes(root: string, board: DatasetBoard): Router {
  const router = Router()
  router.get('/api/datasets', async (_request, response) => {
    response.set('Cache-Control', 'no-store').json(await board.statuses())
  })
  router.post('/api/datasets/:name', ({ params: { name } }, response) => {
    if (!board.mayRequest(name))
      return void response
        .status(403)
        .json({ error: `${shown(name)} cannot be requested by a page` })
    void board.prepare(name)
    response.status(202).json({})
  })
  router.get(`/datasets/${backbone.packed.path}`, async (_request, response, next) => {
    if ((await board.statusOf(BACKBONE)).state === 'on-demand') void board.prepare(BACKBONE)
    const { state, fraction, message } = await board.statusOf(BACKBONE)
    if (state === 'ready') return next()
    if (state === 'preparing') response.set(BACKBONE_PROGRESS_HEADER, String(fraction))
    response
      .status(BACKBONE_PENDING_STATUS)
      .set('Cache-Control', 'no-store')
      .type('text')
      .send(message)
  })
  // The speeches take only seconds, so the request waits for them.
  router.get(`/datasets/${speeches.name}/manifest.json`, async (_request, _response, next) => {
    await board.prepare(speeches.name)
    next()
  })
  // `no-store`, because the browser's cache would let only one tab at a time read a file.
  const setHeaders = (response: ServerResponse) => response.setHeader('Cache-Control', 'no-store')
  const files = { index: false, dotfiles: 'ignore', redirect: false, setHeaders } as const
  router.use('/datasets', express.static(root, files))
  router.use(
    `/datasets/${speeches.name}`,
    express.static(path.join(ownDatasetsFolder, speeches.name), files),
  )
  router.use(['/datasets', '/api'], (request, response) => {
    response
      .status(404)
      .set('Cache-Control', 'no-store')
      .json({
        error: `${request.originalUrl} is not there`,
        hint: 'GET /api/datasets lists what is',
      })
  })
  return router
}
