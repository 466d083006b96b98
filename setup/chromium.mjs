// Finds or installs Chromium, and has the flags with which the lab starts it. This file only uses
// Node's own modules, because set-up runs before packages are installed.
import { spawnSync } from 'node:child_process'
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  statSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { homedir, tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const projectFolder = fileURLToPath(new URL('..', import.meta.url))
/** What Debian recommends beside them would be a hundred more packages, and a daemon. */
const APT_INSTALL = ['install', '-y', '--no-install-recommends', 'chromium', 'fonts-liberation']

/**
 * Playwright sets these itself. They must be named again, because a second --enable-features or
 * --disable-features replaces the first.
 */
const ofPlaywright = {
  enabled: 'CDPScreenshotNewSurface,SkipListAccountsWithoutGaiaCookies',
  disabled:
    'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable,LensOverlay,' +
    'MediaRouter,PaintHolding,SuppressFullscreenFromUnfocusedView,ThirdPartyStoragePartitioning,AvoidCorsURLLoaderRestartOnRedirect,' +
    'TcpPortRandomizationWin,OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch,msForceBrowserSignIn,msEdgeUpdateLaunchServicesPreferredVersion',
}

/**
 * Flags for Chromium that trains: WebGPU even without a GPU, few requests of the browser itself,
 * and no throttling of hidden pages. ICE candidates contain plain addresses, because test machines
 * cannot resolve mDNS names.
 */
const commonFlags = [
  '--no-sandbox',
  '--enable-unsafe-webgpu',
  // Without any network, a page's first connections may never gather ICE candidates, because an
  // empty list of interfaces is not announced (FilteringNetworkManager). With this, it is not empty.
  '--allow-loopback-in-peer-connection',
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
export const chromiumFlags = [
  ...commonFlags,
  '--use-webgpu-adapter=swiftshader',
  // SwiftShader turns the zeros of a workgroup's memory into an instruction for each float, and
  // compiles these for seconds. A loop writes them, too.
  '--disable-dawn-features=use_vulkan_zero_initialize_workgroup_memory_extension',
]

/**
 * Options for Dawn, the WebGPU of Chromium and of Node. Under Vulkan, it hides `shader-f16` on NVIDIA
 * drivers before 615.71 to guard against their faults, so only the user may lift that guard.
 */
export const listDawnOptions = (env = process.env) =>
  env.TABSWARM_NVIDIA_F16 === '1' ? ['enable-dawn-features=vulkan_enable_f16_on_nvidia'] : []

/**
 * Flags that give WebGPU the GPU. Where that fails, Chromium usually falls back to the software
 * adapter. See docs/gpu/using-gpu-hardware-in-headless-chrome.md in Chromium's sources.
 */
export function gpuFlags({ headed = false, platform = process.platform, env = process.env } = {}) {
  const flags = [
    ...commonFlags,
    // Without this, headless Chromium may render in software whatever the machine has.
    '--enable-gpu',
    // After repeated GPU crashes, Chromium would withhold the adapter that the fallback to plain
    // kernels needs.
    '--disable-domain-blocking-for-3d-apis',
    '--disable-gpu-process-crash-limit',
    ...listDawnOptions(env).map((option) => `--${option}`),
  ]
  // On Windows, WebGPU gets the adapter that Chromium draws with, whatever a page prefers.
  if (platform === 'win32') flags.push('--force-high-performance-gpu')
  if (platform !== 'linux') return flags
  // On Linux, WebGPU only looks for Vulkan adapters if Chromium itself draws with Vulkan. That
  // needs no display, unlike OpenGL.
  flags.push('--use-angle=vulkan', `--enable-features=Vulkan,${ofPlaywright.enabled}`)
  // Without a display, compositing on NVIDIA's driver fails once at the start, and can take the
  // first adapter with it.
  if (!headed) flags.push('--disable-vulkan-surface', '--disable-gpu-compositing')
  // Chromium's windows work with Vulkan on X11, which includes XWayland.
  else if (env.DISPLAY) flags.push('--ozone-platform=x11')
  return flags
}

/**
 * False on Linux without the device of a GPU driver. There, Chromium would first fail with Vulkan,
 * and offer no adapter until it has recovered, and Node would install and load Dawn in vain.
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
    'no Chromium, Chrome or Edge in PATH or the usual places',
  ]
  const logFile = path.join(mkdtempSync(path.join(tmpdir(), 'tabswarm-')), 'chromium.log')
  say(`no Chromium here; downloading Playwright's, which can take minutes. Log: ${logFile}`)
  const download = [playwrightProgram(), 'install', '--no-shell', 'chromium']
  tried.push(attempt(process.execPath, download, logFile))
  const downloaded = fromPlaywright()
  if (downloaded) return downloaded
  if (process.platform === 'linux' && process.getuid?.() === 0) {
    say(`that failed; running: apt-get ${APT_INSTALL.join(' ')}`)
    attempt('apt-get', ['update'], logFile)
    tried.push(attempt('apt-get', APT_INSTALL, logFile))
    const packaged = installed()
    if (packaged) return packaged
  } else tried.push("the distribution's package was not tried (needs root on Debian or Ubuntu)")
  throw new Error(
    `No Chromium. Tried:\n${tried.map((line) => `  - ${line}`).join('\n')}\n${logFile} has the details. Install Chromium, Chrome or Edge, or set TABSWARM_CHROMIUM to its executable.`,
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
  return [...candidates, ...listUsualPlaces()].find(isExecutable) ?? null
}

/** Edge is a Chromium too, and comes with Windows. It is last, because no test has run in it. */
export function listUsualPlaces({ platform = process.platform, env = process.env } = {}) {
  switch (platform) {
    case 'darwin':
      return ['Google Chrome', 'Chromium', 'Microsoft Edge'].flatMap((name) =>
        ['/', homedir()].map((root) =>
          path.join(root, `Applications/${name}.app/Contents/MacOS/${name}`),
        ),
      )
    case 'win32': {
      const folders = [env.PROGRAMFILES, env['PROGRAMFILES(X86)'], env.LOCALAPPDATA].filter(Boolean)
      const programs = [
        'Google/Chrome/Application/chrome.exe',
        'Microsoft/Edge/Application/msedge.exe',
      ]
      return programs.flatMap((program) => folders.map((folder) => path.join(folder, program)))
    }
    default:
      return [
        '/usr/bin/chromium',
        '/usr/bin/chromium-browser',
        '/usr/lib/chromium/chromium',
        '/snap/bin/chromium',
        '/opt/google/chrome/chrome',
        '/opt/microsoft/msedge/msedge',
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

/**
 * Runs a command, and describes in one line how it ended. It has no time limit, because a slow
 * download may be long, and both installers give up a connection that has stalled.
 */
function attempt(command, args, logFile) {
  const log = openSync(logFile, 'a')
  const { status, signal, error } = spawnSync(command, args, {
    stdio: ['ignore', log, log],
    cwd: projectFolder,
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  })
  closeSync(log)
  const shown = `${command} ${args.join(' ')}`
  if (error) return `${shown}: ${error.message}`
  return `${shown}: ended with ${signal ?? status}${status === 0 ? ', but no browser was found after it' : ''}`
}

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK)
    return statSync(file).isFile()
  } catch {
    return false
  }
}
