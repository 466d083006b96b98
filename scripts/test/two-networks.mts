// Two networks on this computer that only reach the lab between them, each other not. Linux, as
// root.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { SetupError } from '../../setup/index.mjs'

const packages = { ip: 'iproute2', tc: 'iproute2', nft: 'nftables', turnserver: 'coturn' }

/** What this computer lacks to make networks with these programs: a line for each. */
export function missingFor(...programs: (keyof typeof packages)[]): string[] {
  return [
    ...(process.platform === 'linux' ? [] : ['Linux: other systems have no network namespaces']),
    ...(process.getuid?.() === 0 ? [] : ['root, to make networks: start it with sudo']),
    ...programs.flatMap((program) =>
      spawnSync('sh', ['-c', `command -v ${program}`]).status === 0
        ? []
        : [`the program ${program}: sudo apt install ${packages[program]}`],
    ),
  ]
}

/** @throws SetupError naming all that is missing */
export function checkNeeds(...programs: (keyof typeof packages)[]): void {
  const missing = missingFor(...programs)
  if (missing.length > 0)
    throw new SetupError(`This needs:\n${missing.map((line) => `  - ${line}`).join('\n')}`)
}

/** Where a browser can be. */
export interface Side {
  /** starts Chromium there */
  chromium: string
  /** at which the lab is seen from there */
  labAddress: string
}

export interface TwoNetworks {
  sides: [Side, Side]
  /** command and first arguments of what is to run between them, where the lab is */
  between: string[]
  /** From now on the lab hears nothing that comes over UDP. */
  blockUdp(): void
}

/** They end with this process, however it ends, and all that runs in them. */
export function openTwoNetworks(chromium: string): TwoNetworks {
  const middle = `tabswarm-${process.pid}`
  const names = ['a', 'b'].map((letter) => `${middle}-${letter}`)
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-networks-'))
  process.on('exit', () => {
    for (const name of [...names, middle]) closeNetwork(name)
    rmSync(folder, { recursive: true, force: true })
  })
  run('ip', 'netns', 'add', middle)
  run('ip', '-n', middle, 'link', 'set', 'lo', 'up')
  const sides = names.map((name, index): Side => {
    const [here, labAddress, own] = [`side${index}`, `10.77.${index}.1`, `10.77.${index}.2`]
    run('ip', 'netns', 'add', name)
    run(
      'ip',
      'link',
      'add',
      here,
      'netns',
      middle,
      'type',
      'veth',
      'peer',
      'name',
      'eth0',
      'netns',
      name,
    )
    run('ip', '-n', middle, 'address', 'add', `${labAddress}/24`, 'dev', here)
    run('ip', '-n', middle, 'link', 'set', here, 'up')
    run('ip', '-n', name, 'address', 'add', `${own}/24`, 'dev', 'eth0')
    run('ip', '-n', name, 'link', 'set', 'lo', 'up')
    run('ip', '-n', name, 'link', 'set', 'eth0', 'up')
    run('ip', '-n', name, 'route', 'add', 'default', 'via', labAddress)
    return { chromium: starterIn(name, chromium, folder), labAddress }
  })
  const between = ['ip', 'netns', 'exec', middle]
  // Between them is a router that would pass on everything, and a firewall that lets nothing
  // through.
  run(...between, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward')
  run(
    ...between,
    'nft',
    'add table inet relay; add chain inet relay across { type filter hook forward priority 0; policy drop; }',
  )
  return {
    sides: [sides[0], sides[1]],
    between,
    blockUdp() {
      run(...between, 'nft', 'add chain inet relay in { type filter hook input priority 0; }')
      run(...between, 'nft', 'add rule inet relay in iifname != "lo" meta l4proto udp drop')
    },
  }
}

/** Writes a program into the folder that starts this one in that network. */
export function starterIn(network: string, program: string, folder: string): string {
  const starter = path.join(folder, network)
  writeFileSync(starter, `#!/bin/sh\nexec ip netns exec ${network} '${program}' "$@"\n`, {
    mode: 0o755,
  })
  return starter
}

/** Ends it, and all that runs in it. */
export function closeNetwork(name: string): void {
  for (const pid of runQuietly('ip', 'netns', 'pids', name).split('\n').filter(Boolean))
    runQuietly('kill', '-9', pid)
  runQuietly('ip', 'netns', 'delete', name)
}

export function run(...command: string[]): void {
  const [program, ...args] = command
  const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' })
  if (status !== 0)
    throw new SetupError(`${command.join(' ')}: ${(error?.message ?? stderr).trim()}`)
}

function runQuietly(program: string, ...args: string[]): string {
  return spawnSync(program, args, { encoding: 'utf8' }).stdout ?? ''
}
