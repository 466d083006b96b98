/*
 * `lab serve` serves the lab's pages, its data sets, and the signaling through which tabs find each
 * other for WebRTC. `npm start` runs it too.
 */

import { Command, InvalidArgumentError } from 'commander'
import { cifarFormats } from '../../engine/index.ts'
import { ICE_SERVER_SYNTAX, LOOPBACK_HOST_PATTERN, parseIceServer } from '../../p2p/index.ts'
import { createNumberParser } from '../flags/flag-values.ts'
import type { LabServer } from '../server/server.ts'
import { openBrowser } from '../system/open-browser.ts'
import { terminalCommand } from '../system/paths.ts'
import { createProgressLine } from '../system/progress.ts'
import { ensurePrerequisites } from '../system/set-up.ts'

const DEFAULT_PORT = 5173
/** How many ports above the default are tried if that is taken. */
const FALLBACK_PORT_COUNT = 50

interface ServeOptions {
  port?: number
  host?: string
  lan?: boolean
  relay?: boolean
  relayPort?: number
  address?: string
  ice?: string[]
  allow?: string[]
  open: boolean
  /** False with --no-backbone. */
  backbone: boolean
}

export function createServeCommand(): Command {
  return new Command('serve')
    .description('Serve the lab, with signaling and data sets, on one port')
    .option(
      '--lan',
      'let other devices on the local network in, over https with a certificate made for this computer',
    )
    .option(
      '--port <number>',
      `port to listen on (default: ${DEFAULT_PORT}, or the next free one)`,
      createPortParser('--port'),
    )
    .option(
      '--host <address>',
      'address to listen on (default: 127.0.0.1; with --lan all addresses of this computer)',
    )
    .option(
      '--relay',
      'as --lan, and pass data on between devices that cannot reach each other; needs the program coturn',
    )
    .option(
      '--relay-port <number>',
      'port of the relay, for UDP and TCP (default: 3478, or the next free one)',
      createPortParser('--relay-port'),
    )
    .option(
      '--address <name>',
      'as --lan, for devices in other networks too: the name or address by which they reach this computer',
      parseHostName,
    )
    .option(
      '--ice <server>',
      `STUN or TURN server for tabs in other networks: ${ICE_SERVER_SYNTAX}; may be repeated`,
      collectIceServer,
    )
    .option(
      '--allow <name>',
      'host name of a reverse proxy in front of the lab, or of pages elsewhere that use its signaling; may be repeated',
      collectHostName,
    )
    .option(
      '--no-backbone',
      'do not download the pretrained backbone DINOv2 (88 MB, on first use), nor offer it to pages',
    )
    .option('--no-open', 'do not open a browser')
    .action(async (options: ServeOptions) => {
      await serve(options)
    })
}

async function serve(options: ServeOptions): Promise<void> {
  const { port, host, relayPort, address, ice = [], allow = [], open } = options
  const usesRelay = options.relay || relayPort !== undefined
  const servesLan = options.lan || usesRelay || address !== undefined
  const portOptions = {
    port: port ?? DEFAULT_PORT,
    extraPorts: port === undefined ? FALLBACK_PORT_COUNT : 0,
  }
  await ensurePrerequisites({ build: true })
  // These modules are slow to load, and other commands do not need them.
  const { formatLanAnnouncement, listLanAddresses, prepareLan, listOwnHostNames } = await import(
    '../lan/index.ts'
  )
  const { loadOrCreateSecrets, startServer } = await import('../server/server.ts')
  const { mayBeBehindProxy } = await import('../server/settings-route.ts')
  const lanSetup = servesLan ? await prepareLan(host, undefined, undefined, address) : null
  const relay = lanSetup && usesRelay ? await openRelay(lanSetup.addresses, relayPort) : undefined
  const allowedHosts = address ? [...allow, address] : allow
  const server = await startServer({
    ...portOptions,
    ice,
    ...(await loadOrCreateSecrets()),
    relay,
    offersBackbone: options.backbone,
    allow: allowedHosts,
    ownHostNames: lanSetup || host ? listOwnHostNames() : [],
    ...(lanSetup
      ? {
          host: lanSetup.host,
          certificate: lanSetup.certificate,
          publicHost: address ?? lanSetup.addresses[0],
        }
      : { host }),
  }).catch(async (error) => {
    await relay?.close()
    throw error
  })
  // On this computer http is a secure context too, and browsers do not warn about the certificate.
  const plainLocalUrl =
    lanSetup && isAllInterfaces(lanSetup.host) ? `http://127.0.0.1:${server.port}/` : server.url
  // Where the server cannot tell this computer from others, its owner needs the invitation too.
  const isOwnerRecognized =
    LOOPBACK_HOST_PATTERN.test(new URL(plainLocalUrl).hostname) && !mayBeBehindProxy(allowedHosts)
  const localUrl =
    lanSetup && !isOwnerRecognized ? server.inviteToLobby(plainLocalUrl) : plainLocalUrl
  if (lanSetup) {
    const { addresses, certificate } = lanSetup
    const urls = [...new Set([address ?? addresses[0], ...addresses])].map(server.getUrlForHost)
    process.stdout.write(
      formatLanAnnouncement({
        urls: urls.map(server.inviteToLobby),
        localUrl,
        certificate,
        relayPort: relay?.port,
        hasColors: process.stdout.isTTY,
      }),
    )
  } else
    process.stdout.write(
      `Tabswarm is at ${localUrl} (open it in several tabs; Ctrl-C stops it)\n  to let other devices in: ${terminalCommand} serve --lan\n`,
    )
  if (port === undefined && server.port !== DEFAULT_PORT)
    process.stdout.write(
      `  The usual port ${DEFAULT_PORT} is taken. Browsers store runs, models and checkpoints for each port, so those from ${DEFAULT_PORT} are not shown here. They return when that port is free.\n`,
    )
  const plainHttpAddresses = !lanSetup && isAllInterfaces(host) ? listLanAddresses() : []
  const inviteDevice = (url: string) => (isOwnerRecognized ? server.inviteToLobby(url) : url)
  for (const address of plainHttpAddresses)
    process.stdout.write(
      `  other devices: ${inviteDevice(server.getUrlForHost(address))} (without https they train without WebGPU; --lan serves https)\n`,
    )
  const shutdown = new Promise<void>((resolve) => {
    const close = async () => {
      await Promise.all([server.close(), relay?.close()])
      resolve()
    }
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => void close())
  })
  if (open) openBrowser(localUrl)
  void prepareCifar(server)
  await shutdown
}

async function openRelay(addresses: readonly string[], port: number | undefined) {
  const { startRelay } = await import('../relay/relay.ts')
  return startRelay(addresses, port || null, () =>
    process.stderr.write('The relay stopped unexpectedly. Restarting it.\n'),
  )
}

/** Gets CIFAR-10 in the background, because the start page offers a run on it. */
async function prepareCifar({ datasetManager }: LabServer): Promise<void> {
  const progressLine = createProgressLine(cifarFormats.cifar10.title)
  const { state, message } = await datasetManager.prepare(
    'cifar10',
    ({ stage, fraction, detail }) => progressLine.update(stage, fraction, detail),
  )
  if (state === 'ready') progressLine.finish(`ready. ${message}`)
  else
    progressLine.print(
      `${message}\nUntil then, the start page offers the built-in images, and can try the download again.`,
    )
}

const isAllInterfaces = (host: string | undefined) => host === '0.0.0.0' || host === '::'

function collectIceServer(text: string, earlierValues: string[] = []): string[] {
  if (!parseIceServer(text)) throw new InvalidArgumentError(`expected ${ICE_SERVER_SYNTAX}.`)
  return [...earlierValues, text]
}

const collectHostName = (text: string, earlierValues: string[] = []): string[] => [
  ...earlierValues,
  parseHostName(text),
]

function parseHostName(text: string): string {
  if (!URL.canParse(`http://${text}`) || new URL(`http://${text}`).hostname !== text)
    throw new InvalidArgumentError(
      'expected a host name in lower case, without scheme and port, such as lab.example.',
    )
  return text
}

/** 0 stands for any free port. */
const createPortParser = (flag: string) =>
  createNumberParser(flag, { integer: true, min: 0, max: 65_535 })
