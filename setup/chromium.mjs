// Finds or installs Chromium, and has the flags with which the lab starts it. This file only uses
// Node's own modules, because set-up runs before packages are installed.
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const projectFolder = fileURLToPath(new URL('..', import.meta.url))
const PLAYWRIGHT_LIMIT_MS = 180_000
const PACKAGE_LIMIT_MS = 300_000

/**
 * Playwright sets these itself. They must be named again, because a second --enable-features or
 * --disable-features replaces the first.
 */
const ofPlaywright = {
  enabled: 'CDPScreenshotNewSurface,SkipListAccountsWithoutGaiaCookies',
  disabled:
    'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable,LensOverlay,' +
    'MediaRouter,PaintHolding,ThirdPartyStoragePartitioning,AvoidCorsURLLoaderRestartOnRedirect,TcpPortRandomizationWin,OptimizationHints,' +
    'NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch,msForceBrowserSignIn,msEdgeUpdateLaunchServicesPreferredVersion',
}

/**
 * Flags for Chromium that trains: WebGPU even without a GPU, few requests of the browser itself,
 * and no throttling of hidden pages. ICE candidates contain plain addresses, because test machines
 * cannot resolve mDNS names.
 */
const commonFlags = [
  '--no-sandbox',
  '--enable-unsafe-webgpu',
  // SwiftShader turns the zeros of a workgroup's memory into an instruction for each float, and
  // compiles these for seconds. A loop writes them, too.
  '--disable-dawn-features=use_vulkan_zero_initialize_workgroup_memory_extension',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  // The last two prevent popups of the address bar, which are two web pages for each window, even
  // if nobody sees them.
  `--disable-features=${ofPlaywright.disabled},WebRtcHideLocalIpsWithMdns,WebUIOmniboxPopup,WebUIOmniboxAimPopup`,
  '--disable-background-timer-throttling',
  '--disable-backgrounding-occluded-windows',
  '--disable-renderer-backgrounding',
]

/**
 * Flags that force the software adapter, so that WebGPU is the same on every machine. All tests use
 * them.
 */
export const chromiumFlags = [...commonFlags, '--use-webgpu-adapter=swiftshader']

/**
 * Flags that give WebGPU the GPU. Where that fails, Chromium usually falls back to the software
 * adapter. See docs/gpu/using-gpu-hardware-in-headless-chrome.md in Chromium's sources.
 */
export function gpuFlags({ headed = false, platform = process.platform, env = process.env } = {}) {
  // Without --enable-gpu, headless Chromium may render in software whatever the machine has.
  const flags = [...commonFlags, '--enable-gpu']
  // On Windows, WebGPU gets the adapter that Chromium draws with, whatever a page prefers.
  if (platform === 'win32') flags.push('--force-high-performance-gpu')
  if (platform !== 'linux') return flags
  // On Linux, WebGPU only looks for Vulkan adapters if Chromium itself draws with Vulkan. That
  // needs no display, unlike OpenGL.
  flags.push('--use-angle=vulkan', `--enable-features=Vulkan,${ofPlaywright.enabled}`)
  if (!headed) flags.push('--disable-vulkan-surface')
  // Chromium's windows work with Vulkan on X11, which includes XWayland.
  else if (env.DISPLAY) flags.push('--ozone-platform=x11')
  return flags
}

/**
 * False on Linux without the device of a GPU driver. There, Chromium would first fail with Vulkan,
 * and offer no adapter until it has recovered.
 */
export function mayHaveGpu() {
  // Virtual displays have a card there, but no render node.
  if (existsSync('/dev/dri') && readdirSync('/dev/dri').some((name) => name.startsWith('renderD')))
    return true
  return (
    process.platform !== 'linux' ||
    ['/dev/nvidiactl', '/dev/dxg', '/dev/mali0'].some((device) => existsSync(device))
  )
}

/**
 * Finds Chromium without installing anything.
 * @returns {string | null} path of the executable
 */
export function findChromium() {
  return fromEnvironment() ?? installed() ?? fromPlaywright()
}

/**
 * Finds Chromium, or else installs the one of Playwright, or else the distribution's package.
 * @param {(line: string) => void} say
 * @returns {string} path of the executable
 */
export function ensureChromium(say) {
  const existing = findChromium()
  if (existing) return existing
  const tried = [
    'TABSWARM_CHROMIUM is not set',
    'no chromium or google-chrome in PATH or the usual places',
  ]
  say('no Chromium here; trying: playwright install chromium')
  tried.push(
    attempt(process.execPath, [playwrightProgram(), 'install', 'chromium'], PLAYWRIGHT_LIMIT_MS),
  )
  const downloaded = fromPlaywright()
  if (downloaded) return downloaded
  if (process.platform === 'linux' && process.getuid?.() === 0) {
    say('trying: apt-get install -y chromium')
    attempt('apt-get', ['update'], PACKAGE_LIMIT_MS)
    tried.push(attempt('apt-get', ['install', '-y', 'chromium'], PACKAGE_LIMIT_MS))
    const packaged = installed()
    if (packaged) return packaged
  } else tried.push("the distribution's package was not tried (needs root on Debian or Ubuntu)")
  throw new Error(
    `No Chromium. Tried:\n${tried.map((line) => `  - ${line}`).join('\n')}\nInstall Chromium or Chrome, or set TABSWARM_CHROMIUM to its executable.`,
  )
}

function fromEnvironment() {
  const named = process.env.TABSWARM_CHROMIUM
  if (!named) return null
  if (!isExecutable(named))
    throw new Error(
      `TABSWARM_CHROMIUM names ${named}, which is not an executable file; correct or unset it.`,
    )
  return named
}

function installed() {
  const names = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable', 'chrome']
  const folders = (process.env.PATH ?? '').split(path.delimiter).filter(Boolean)
  const candidates = folders.flatMap((folder) =>
    names.map((name) => path.join(folder, process.platform === 'win32' ? `${name}.exe` : name)),
  )
  return [...candidates, ...usualPlaces()].find(isExecutable) ?? null
}

function usualPlaces() {
  switch (process.platform) {
    case 'darwin':
      return [
        '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
        '/Applications/Chromium.app/Contents/MacOS/Chromium',
      ]
    case 'win32':
      return [process.env.PROGRAMFILES, process.env['PROGRAMFILES(X86)'], process.env.LOCALAPPDATA]
        .filter(Boolean)
        .map((folder) => path.join(folder, 'Google/Chrome/Application/chrome.exe'))
    default:
      return [
        '/usr/bin/chromium',
        '/usr/bin/chromium-browser',
        '/usr/lib/chromium/chromium',
        '/snap/bin/chromium',
        '/opt/google/chrome/chrome',
      ]
  }
}

/** The browser that Playwright has downloaded, if there is one. */
function fromPlaywright() {
  try {
    return (
      [createRequire(import.meta.url)('playwright').chromium.executablePath()].find(isExecutable) ??
      null
    )
  } catch {
    return null
  }
}

/** The path of Playwright's command line. */
function playwrightProgram() {
  return path.join(
    path.dirname(createRequire(import.meta.url).resolve('playwright/package.json')),
    'cli.js',
  )
}

/** Runs a command, and describes in one line how it ended. */
function attempt(command, args, limitMs) {
  const { status, signal, error } = spawnSync(command, args, {
    stdio: ['ignore', 2, 2],
    timeout: limitMs,
    cwd: projectFolder,
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  })
  const shown = `${command} ${args.join(' ')}`
  if (signal || error?.code === 'ETIMEDOUT') return `${shown}: gave up after ${limitMs / 1000} s`
  if (error) return `${shown}: ${error.message}`
  return `${shown}: ended with ${status}${status === 0 ? ', but no browser was found after it' : ''}`
}

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK)
    return statSync(file).isFile()
  } catch {
    return false
  }
}
