import { Command, InvalidArgumentError } from 'commander'
import { cifarFormats } from '../../engine/index.ts'
import { ICE_EXPECTED, parseIceServer } from '../../p2p/index.ts'
import { AliasedOption } from '../flags/aliased-option.ts'
import { parseNumber } from '../flags/flag-values.ts'
import type { LabServer } from '../server/server.ts'
import { openBrowser } from '../system/open-browser.ts'
import { shownCommand } from '../system/paths.ts'
import { progressLine } from '../system/progress.ts'
import { makeReady } from '../system/set-up.ts'

const DEFAULT_PORT = 5173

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
  photoNetwork: boolean
}

/** `lab serve`: serves the lab. `npm start` runs it too. */
export function serveCommand(): Command {
  return new Command('serve')
    .description('Serve the lab, with signaling and data sets, on one port')
    .option(
      '--lan',
      'let other devices on the local network in, over https with a certificate made for this computer',
    )
    .option(
      '--port <number>',
      `port to listen on (default: ${DEFAULT_PORT}, or the next free one)`,
      parsePort('--port'),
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
      parsePort('--relay-port'),
    )
    .option(
      '--address <name>',
      'as --lan, for devices in other networks too: the name or address by which they reach this computer',
      parseName,
    )
    .option(
      '--ice <server>',
      `STUN or TURN server for tabs in other networks: ${ICE_EXPECTED}; may be repeated`,
      collectIce,
    )
    .option(
      '--allow <name>',
      'host name of a reverse proxy in front of the lab, or of pages elsewhere that use its signaling; may be repeated',
      collectName,
    )
    .addOption(
      new AliasedOption(
        'noPhotoNetwork',
        '--no-backbone',
        'do not download the pretrained backbone DINOv2 (88 MB, on first use), nor offer it to pages',
      ),
    )
    .option('--no-open', 'do not open a browser')
    .action(async (options: ServeOptions) => {
      await serve(options)
    })
}

async function serve(options: ServeOptions): Promise<void> {
  const { port, host, relayPort, address, ice = [], allow = [], open } = options
  const relayed = options.relay || relayPort !== undefined
  const lan = options.lan || relayed || address !== undefined
  const ports = { port: port ?? DEFAULT_PORT, extraPorts: port === undefined ? 50 : 0 }
  await makeReady({ build: true })
  // These modules are slow to load, and other commands do not need them.
  const { announcement, lanAddresses, openLan, ownNames } = await import('../lan/index.ts')
  const { keptRoomSecret, startServer } = await import('../server/server.ts')
  const network = lan ? await openLan(host, undefined, undefined, address) : null
  const relay = network && relayed ? await openRelay(network.addresses, relayPort) : undefined
  const server = await startServer({
    ...ports,
    ice,
    roomSecret: await keptRoomSecret(),
    relay,
    photos: options.photoNetwork,
    allow: [...allow, ...(network || host ? ownNames() : []), ...(address ? [address] : [])],
    ...(network
      ? {
          host: network.host,
          certificate: network.certificate,
          publicHost: address ?? network.addresses[0],
        }
      : { host }),
  }).catch(async (error) => {
    await relay?.close()
    throw error
  })
  // On this computer http is a secure context too, and browsers do not warn about the certificate.
  const here = network && isOpen(network.host) ? `http://127.0.0.1:${server.port}/` : server.url
  if (network) {
    const { addresses, certificate } = network
    const urls = [...new Set([address ?? addresses[0], ...addresses])].map(server.urlAt)
    process.stdout.write(
      announcement({
        urls,
        here,
        certificate,
        relayPort: relay?.port,
        colors: process.stdout.isTTY,
      }),
    )
  } else
    process.stdout.write(
      `Tabswarm is at ${here} (open it in several tabs; Ctrl-C stops it)\n  to let other devices in: ${shownCommand} serve --lan\n`,
    )
  if (port === undefined && server.port !== DEFAULT_PORT)
    process.stdout.write(
      `  The usual port ${DEFAULT_PORT} is taken. Browsers store runs, models and checkpoints for each port, so those from ${DEFAULT_PORT} are not shown here. They return when that port is free.\n`,
    )
  for (const address of network || !isOpen(host) ? [] : lanAddresses())
    process.stdout.write(
      `  other devices: ${server.urlAt(address)} (without https they train without WebGPU; --lan serves https)\n`,
    )
  const closed = new Promise<void>((resolve) => {
    const close = async () => {
      await Promise.all([server.close(), relay?.close()])
      resolve()
    }
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => void close())
  })
  if (open) openBrowser(here)
  void prepareCifar(server)
  await closed
}

async function openRelay(addresses: readonly string[], port: number | undefined) {
  const { startRelay } = await import('../relay/relay.ts')
  return startRelay(addresses, port || null, () =>
    process.stderr.write('The relay stopped unexpectedly. Restarting it.\n'),
  )
}

async function prepareCifar({ board }: LabServer): Promise<void> {
  const line = progressLine(cifarFormats.cifar10.title)
  const { state, message } = await board.prepare('cifar10', ({ stage, fraction, detail }) =>
    line.update(stage, fraction, detail),
  )
  if (state === 'ready') line.done(`ready. ${message}`)
  else
    line.tell(
      `${message}\nUntil then, the start page offers the built-in images, and can try the download again.`,
    )
}

const isOpen = (host: string | undefined) => host === '0.0.0.0' || host === '::'

function collectIce(text: string, before: string[] = []): string[] {
  if (!parseIceServer(text)) throw new InvalidArgumentError(`expected ${ICE_EXPECTED}.`)
  return [...before, text]
}

const collectName = (text: string, before: string[] = []): string[] => [...before, parseName(text)]

function parseName(text: string): string {
  if (!URL.canParse(`http://${text}`) || new URL(`http://${text}`).hostname !== text)
    throw new InvalidArgumentError(
      'expected a host name in lower case, without scheme and port, such as lab.example.',
    )
  return text
}

/** 0 stands for any free port. */
const parsePort = (flag: string) => parseNumber(flag, { integer: true, min: 0, max: 65_535 })
