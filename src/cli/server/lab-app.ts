/*
 * The Express app with everything that the lab serves: WebRTC signaling, data sets and their
 * status, and the built pages. It also refuses requests from foreign hosts and origins.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isIP } from 'node:net'
import path from 'node:path'
import express, { type ErrorRequestHandler, type Express, Router } from 'express'
import compressedStatic from 'express-static-gzip'
import { FORMER_ASSETS, placeFor } from '../../../setup/places.mjs'
import { BACKBONE_PENDING_STATUS, BACKBONE_PROGRESS_HEADER } from '../../cluster/index.ts'
import { backbone, speeches } from '../../engine/index.ts'
import { LAB_SETTINGS_FILE, type LabSettings, LOCAL_STUN_HEADER } from '../../p2p/index.ts'
import { BACKBONE_NAME } from '../datasets/backbone.ts'
import { bundledDatasetsFolder, isPackage } from '../system/paths.ts'
import { DatasetManager } from './dataset-manager.ts'
import { buildSecurityHeaders } from './headers.ts'
import { createManualRoute } from './manual.ts'
import { mountPeerServer } from './peer-server.ts'
import { createSettingsRoute, mayBeBehindProxy } from './settings-route.ts'

export interface LabApp {
  app: Express
  datasetManager: DatasetManager
  close(): Promise<void>
}

export interface LabAppOptions {
  /** The folder of prepared data sets. */
  datasets: string
  /** The folder of the built pages; null where Vite serves them. */
  built: string | null
  /**
   * The folder with the scripts and styles of earlier builds, for pages that were opened before a
   * rebuild. By default it is in the project's cache, or in the user's folder if that is read-only.
   */
  formerAssets?: string
  /** Returns the settings for the page that sends this request. */
  settings?: (request: IncomingMessage) => LabSettings
  /** The secret of the lobby, which is the room of all browsers and programs on this computer. */
  lobbySecret?: string
  /** The host names of proxies in front of this lab, and of pages elsewhere that use its signaling. */
  allow?: readonly string[]
  /** The names of this computer in its network, under which other devices reach it directly. */
  ownHostNames?: readonly string[]
  /**
   * Whether pages are offered the pretrained backbone, which is downloaded on first use. Off by
   * default.
   */
  offersBackbone?: boolean
  /** Further routes of the program that has started the server. */
  routes?: Router
}

export function createLabApp(
  server: Server,
  {
    datasets,
    built,
    formerAssets = placeFor(FORMER_ASSETS),
    settings = () => ({}),
    lobbySecret,
    allow = [],
    ownHostNames = [],
    offersBackbone,
    routes,
  }: LabAppOptions,
): LabApp {
  const allowedHosts = [...allow, ...ownHostNames]
  const app = express()
  app.disable('x-powered-by')
  const datasetManager = new DatasetManager(datasets, offersBackbone)
  app.use((request, response, next) => {
    const refusal = findRefusalReason(request, allowedHosts)
    if (refusal !== null) return void response.status(403).type('text').send(refusal)
    // Vite's development server puts inline scripts into pages, which the policy would forbid.
    if (built !== null)
      response.set(buildSecurityHeaders(listFrameAncestors(request.url, allowedHosts)))
    next()
  })
  // Of other origins, only those that --allow names get this far. CORS lets them load the library
  // and the files that it reads.
  app.use(
    ['/library', '/datasets', `/${LAB_SETTINGS_FILE}`],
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
  const closePeerServer = mountPeerServer(app, server, (request) =>
    findRefusalReason(request, allowedHosts),
  )
  // This route takes precedence over the file of the same name in the build, which is for static
  // hosts.
  const settingsRoute = createSettingsRoute(
    settings,
    mayBeBehindProxy(allow) ? undefined : lobbySecret,
  )
  app.use(settingsRoute.router)
  if (routes) app.use(routes)
  app.use(createDatasetRoutes(datasets, datasetManager))
  // Some programs encode the # of a link, so that browsers would request the room's name as a path.
  app.get(/^\/%23/, (request, response) =>
    response.redirect(request.originalUrl.replace(/^\/%23/, '/#')),
  )
  if (built !== null) {
    // Assets have a hash of their content in their name, so browsers may keep them forever. Pages
    // must be checked each time.
    app.use(
      '/assets',
      serveCompressedFiles(path.join(built, 'assets'), { immutable: true, maxAge: '1y' }),
    )
    // `serveCompressedFiles` lists the compressed files once, when the server starts. If a rebuild
    // has since removed one, it still sets Content-Encoding before it passes the request on. Former
    // assets are sent uncompressed, so that header must be removed.
    const setHeaders = (response: ServerResponse) => response.removeHeader('Content-Encoding')
    app.use(
      '/assets',
      express.static(formerAssets, { immutable: true, maxAge: '1y', index: false, setHeaders }),
    )
    app.use(
      serveCompressedFiles(built, {
        setHeaders: (response) => response.setHeader('Cache-Control', 'no-cache'),
      }),
    )
    // The manual has its own route only in a checkout of the repository, not in the installed
    // package.
    if (!isPackage) app.use('/manual', createManualRoute())
    app.use(
      (request, response) =>
        void response.status(404).type('text').send(`${request.path} is not there\n`),
    )
  }
  app.use(sendErrorAsJson)
  return {
    app,
    datasetManager,
    async close() {
      closePeerServer()
      await Promise.all([datasetManager.close(), settingsRoute.close()])
    },
  }
}

/**
 * Returns the origins that may show a page in a frame. Only an embedded page, which joins no room
 * and stores nothing, may be framed: by pages on this computer, and on hosts that `--allow` names.
 */
function listFrameAncestors(url: string, allowedHosts: readonly string[]): string[] {
  const [, query] = /^\/(?:index\.html)?(\?[^#]*)$/.exec(url) ?? []
  if (!new URLSearchParams(query).has('embed')) return []
  return ["'self'", ...['localhost', '127.0.0.1', ...allowedHosts].map((name) => `${name}:*`)]
}

/**
 * Serves each file as the build has compressed it, if the browser accepts that. Over plain http,
 * browsers accept gzip only.
 */
function serveCompressedFiles(
  folder: string,
  serveStatic: compressedStatic.ExpressStaticGzipOptions['serveStatic'],
) {
  return compressedStatic(folder, { enableBrotli: true, orderPreference: ['br'], serveStatic })
}

const sendErrorAsJson: ErrorRequestHandler = (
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
 * @param allowedHosts host names besides localhost: of this lab, and of pages elsewhere that use its
 * signaling
 */
function findRefusalReason(
  { headers }: Pick<IncomingMessage, 'headers'>,
  allowedHosts: readonly string[],
): string | null {
  const host = parseUrl(`http://${headers.host}`)
  if (!host || !(isLocalhostOrIp(host.hostname) || allowedHosts.includes(host.hostname)))
    return `This lab does not know itself as ${quoteShortened(headers.host)}. Open it at the address that its terminal shows, or start it with --allow ${host?.hostname ?? 'NAME'}.\n`
  if (headers.origin === undefined) return null
  const origin = parseUrl(headers.origin)
  // Both are parsed with the same scheme, because the scheme decides which port may be left out.
  if (
    origin &&
    (origin.host === parseUrl(`${origin.protocol}//${headers.host}`)?.host ||
      allowedHosts.includes(origin.hostname))
  )
    return null
  return `Pages of ${quoteShortened(headers.origin)} may not use this lab. If they should, start it with --allow ${origin?.hostname || 'NAME'}.\n`
}

const isLocalhostOrIp = (name: string) =>
  name === 'localhost' || name.endsWith('.localhost') || isIP(name.replace(/^\[|\]$/g, '')) !== 0

const parseUrl = (text: string) => (URL.canParse(text) ? new URL(text) : null)

const quoteShortened = (text = 'nothing') => JSON.stringify(text.slice(0, 100))

/**
 * `GET /api/datasets` (DatasetStatuses), `POST /api/datasets/<name>`, and `/datasets/<name>/<file>`
 * with HTTP ranges.
 */
function createDatasetRoutes(root: string, datasetManager: DatasetManager): Router {
  const router = Router()
  router.get('/api/datasets', async (_request, response) => {
    response.set('Cache-Control', 'no-store').json(await datasetManager.listStatuses())
  })
  router.post('/api/datasets/:name', ({ params: { name } }, response) => {
    if (!datasetManager.mayRequest(name))
      return void response
        .status(403)
        .json({ error: `${quoteShortened(name)} cannot be requested by a page` })
    void datasetManager.prepare(name)
    response.status(202).json({})
  })
  /**
   * The first request for the pretrained backbone starts its download. Until it is ready, requests
   * get its progress.
   */
  router.get(`/datasets/${backbone.packed.path}`, async (_request, response, next) => {
    if ((await datasetManager.getStatus(BACKBONE_NAME)).state === 'on-demand')
      void datasetManager.prepare(BACKBONE_NAME)
    const { state, fraction, message } = await datasetManager.getStatus(BACKBONE_NAME)
    if (state === 'ready') return next()
    if (state === 'preparing') response.set(BACKBONE_PROGRESS_HEADER, String(fraction))
    response
      .status(BACKBONE_PENDING_STATUS)
      .set('Cache-Control', 'no-store')
      .type('text')
      .send(message)
  })
  // Preparing the data set `speeches` takes only seconds, so the request waits for it.
  router.get(`/datasets/${speeches.name}/manifest.json`, async (_request, _response, next) => {
    await datasetManager.prepare(speeches.name)
    next()
  })
  // `no-store`, because the browser's cache would let only one tab at a time read a file.
  const setHeaders = (response: ServerResponse) => response.setHeader('Cache-Control', 'no-store')
  const staticOptions = { index: false, dotfiles: 'ignore', redirect: false, setHeaders } as const
  router.use('/datasets', express.static(root, staticOptions))
  router.use(
    `/datasets/${speeches.name}`,
    express.static(path.join(bundledDatasetsFolder, speeches.name), staticOptions),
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
