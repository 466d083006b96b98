// Vulkan drivers for testing the WebGPU engine on a machine without a GPU. `npm run gpu-drivers`
// unpacks the drivers of Debian or Ubuntu into .cache, and does not change the system's own.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { findChromium } from './chromium.mjs'
import { projectFolder, runScript, SetupError } from './index.mjs'

const folder = path.join(projectFolder, '.cache/gpu-drivers')
const packages = [
  'libvulkan1',
  'libvulkan-dev',
  'mesa-vulkan-drivers',
  'libdrm2',
  'libdrm-amdgpu1',
  'libdrm-radeon1',
  'libdrm-intel1',
]
/**
 * The GPUs to compile for: AMD's RX 7900 series. Other names that the compiler knows are navi21 and
 * vega10.
 */
const AMD_FAMILY = 'navi31'
/**
 * Mesa from Debian's unstable suite, with all libraries that it needs. Only it can compile for
 * these GPUs without the kernel's driver.
 */
const unstable = path.join(folder, 'unstable')
/**
 * Mesa's name for the driver of each vendor, and what makes its stand-in for the kernel's driver an
 * M1, an Adreno 740 or a GA104.
 */
const otherVendors = {
  apple: { driver: 'asahi' },
  adreno: { driver: 'freedreno', env: { FD_GPU_ID: '740' } },
  nvidia: { driver: 'nouveau', env: { NOUVEAU_CHIPSET: '174' } },
}
const compileOnly = path.join(folder, 'libcompile-only.so')

/**
 * Environment variables that make a process use a driver for WebGPU (of the package `webgpu`).
 * `lavapipe` computes on the CPU, but the lab treats it as hardware. `swiftshader` is Chromium's
 * software adapter. `amd` compiles shaders for AMD's GPUs, but does not run them.
 * @param {'lavapipe' | 'swiftshader' | 'amd'} name
 * @returns {Record<string, string>} throws a SetupError if the driver is missing
 */
export function driverEnvironment(name) {
  const libraries = findLibraries()
  if (!libraries || !existsSync(compileOnly))
    throw new SetupError(
      'The Vulkan drivers for checks without a GPU are not here: `npm run gpu-drivers` unpacks them into .cache (Debian or Ubuntu, 200 MB to download).',
    )
  const use = (file) => ({
    LD_LIBRARY_PATH: libraries,
    VK_DRIVER_FILES: manifest(name, file),
    VK_ICD_FILENAMES: manifest(name, file),
  })
  const ownLavapipe =
    name === 'lavapipe' &&
    process.env.TABSWARM_LAVAPIPE &&
    path.resolve(process.env.TABSWARM_LAVAPIPE)
  if (ownLavapipe && !existsSync(ownLavapipe))
    throw new SetupError(
      `TABSWARM_LAVAPIPE: got "${ownLavapipe}"; allowed: the path of a libvulkan_lvp.so`,
    )
  if (ownLavapipe) return { ...use(ownLavapipe), LD_LIBRARY_PATH: path.dirname(ownLavapipe) }
  if (name === 'lavapipe') return use(path.join(libraries, 'libvulkan_lvp.so'))
  if (name === 'amd')
    return {
      ...use(compileOnly),
      COMPILE_ONLY_DRIVER: path.join(libraries, 'libvulkan_radeon.so'),
      RADV_FORCE_FAMILY: process.env.RADV_FORCE_FAMILY ?? AMD_FAMILY,
      RADV_DEBUG: 'shaderstats,nocache',
      MESA_SHADER_CACHE_DISABLE: 'true',
    }
  const file = path.join(path.dirname(findChromium() ?? ''), 'libvk_swiftshader.so')
  const packaged = '/usr/lib/chromium/libvk_swiftshader.so'
  const adapter = [file, packaged].find(existsSync)
  if (!adapter)
    throw new SetupError(
      'The software adapter is not here: it comes with Chromium, as libvk_swiftshader.so beside its executable.',
    )
  return use(adapter)
}

/**
 * How to start Node so that WebGPU compiles shaders for a vendor's GPU, and prints the compiler's
 * statistics.
 * @param {'amd' | 'apple' | 'adreno' | 'nvidia'} vendor
 * @returns {{ command: string[], env: Record<string, string> } | null} null if only AMD's compiler
 * is here; throws a SetupError if none is
 */
export function nodeCompilingFor(vendor) {
  const ofAmd = driverEnvironment('amd')
  if (vendor === 'amd') return { command: [process.execPath], env: ofAmd }
  const { driver, env } = otherVendors[vendor]
  const libraries = findLibraries(unstable)
  const loader = libraries && readdirSync(libraries).find((name) => name.startsWith('ld-linux'))
  if (!loader) return null
  const shim = path.join(libraries, `lib${driver}_noop_drm_shim.so`)
  return {
    // These libraries need their own C library, so its loader starts Node.
    command: [
      path.join(libraries, loader),
      '--library-path',
      libraries,
      '--preload',
      shim,
      process.execPath,
    ],
    env: {
      ...ofAmd,
      ...env,
      COMPILE_ONLY_DRIVER: path.join(libraries, `libvulkan_${driver}.so`),
      COMPILE_ONLY_STATISTICS: '1',
    },
  }
}

/** Writes the file that tells the Vulkan loader where a driver is. */
function manifest(name, library) {
  const file = path.join(folder, `${name}.json`)
  writeFileSync(
    file,
    JSON.stringify({
      file_format_version: '1.0.0',
      ICD: { library_path: library, api_version: '1.3.0' },
    }),
  )
  return file
}

/**
 * The folder of the unpacked libraries, which is named after the machine's architecture; null
 * before set-up.
 */
function findLibraries(within = folder) {
  const root = path.join(within, 'root/usr/lib')
  const inside = existsSync(root) ? readdirSync(root).map((name) => path.join(root, name)) : []
  return inside.find((place) => existsSync(path.join(place, 'libvulkan_lvp.so'))) ?? null
}

function unpackDrivers() {
  const downloads = path.join(folder, 'packages')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(path.join(folder, 'lists/partial'), { recursive: true })
  mkdirSync(downloads)
  const source = newestSource()
  if (source.length > 0) run('apt-get', [...source, 'update'])
  run('apt-get', [...source, 'download', ...packages], downloads)
  for (const name of readdirSync(downloads))
    run('dpkg', ['-x', path.join(downloads, name), path.join(folder, 'root')])
  rmSync(downloads, { recursive: true })
  const headers = `-I${path.join(folder, 'root/usr/include')}`
  run('cc', [
    '-shared',
    '-fPIC',
    '-O2',
    headers,
    '-o',
    compileOnly,
    path.join(projectFolder, 'setup/compile-only.c'),
    '-ldl',
  ])

  const libraries = findLibraries()
  const needed = ['libvulkan_lvp.so', 'libvulkan_radeon.so'].map((name) =>
    path.join(libraries, name),
  )
  const missing = run('ldd', needed, folder, { LD_LIBRARY_PATH: libraries }).match(
    /\S+(?= => not found)/g,
  )
  if (missing)
    throw new SetupError(
      `The drivers also need these libraries of your system's packages: ${[...new Set(missing)].join(', ')}`,
    )
}

/** Does nothing on other systems than Debian. */
function unpackUnstable() {
  const place = debianServer()
  if (!place) return
  const archives = path.join(unstable, 'downloads/archives')
  for (const made of [path.join(unstable, 'lists/partial'), path.join(archives, 'partial')])
    mkdirSync(made, { recursive: true })
  // Without a list of what is installed, apt downloads every library that the drivers need.
  const source = [
    ...aptFlags(unstable, place, ['sid']),
    '-oDir::State::status=/dev/null',
    `-oDir::Cache=${path.dirname(archives)}`,
  ]
  run('apt-get', [...source, 'update'])
  run('apt-get', [
    ...source,
    '--yes',
    '--download-only',
    '--no-install-recommends',
    'install',
    'mesa-vulkan-drivers',
    'mesa-drm-shim',
  ])
  for (const name of readdirSync(archives))
    if (name.endsWith('.deb'))
      run('dpkg', ['-x', path.join(archives, name), path.join(unstable, 'root')])
  rmSync(path.dirname(archives), { recursive: true })
}

/** The server from which the system has its packages; null if it is not Debian. */
function debianServer() {
  const system = readFileSync('/etc/os-release', 'utf8')
  const release = /^ID=debian$/m.test(system) && /^VERSION_CODENAME=(\w+)$/m.exec(system)?.[1]
  if (!release) return null
  const filter = ['Created-By: Packages', `Release: ${release}`, 'Component: main']
  return (
    run('apt-get', ['indextargets', '--format', '$(REPO_URI)', ...filter]).split('\n')[0] || null
  )
}

/** Flags of apt-get that select these suites, and keep its lists in a folder. */
function aptFlags(within, place, suites) {
  const list = path.join(within, 'sources.list')
  writeFileSync(
    list,
    suites
      .map(
        (suite) =>
          `deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${place} ${suite} main\n`,
      )
      .join(''),
  )
  const places = {
    'Etc::SourceList': list,
    'Etc::SourceParts': '/dev/null',
    'State::Lists': path.join(within, 'lists'),
  }
  return Object.entries(places).map(([key, value]) => `-oDir::${key}=${value}`)
}

/**
 * Flags of apt-get for Debian 12, whose Mesa is too old for WebGPU. They select its backports, from
 * the same server as the system's packages.
 */
function newestSource() {
  const place = /^VERSION_ID="12"$/m.test(readFileSync('/etc/os-release', 'utf8')) && debianServer()
  return place
    ? ['-t', 'bookworm-backports', ...aptFlags(folder, place, ['bookworm', 'bookworm-backports'])]
    : []
}

function run(command, args, cwd = folder, env = {}) {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
  })
  if (status === 0) return stdout
  const reason = error ? error.message : stderr.trim().split('\n').at(-1)
  throw new SetupError(
    `Unpacking the Vulkan drivers takes apt-get, dpkg and a C compiler; ${command} failed: ${reason}`,
  )
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  await runScript(async () => {
    unpackDrivers()
    unpackUnstable()
    process.stdout.write(
      `The drivers are in ${path.relative(process.cwd(), folder)}: npm run test:gpu-drivers, npm run lab -- bench gpu-estimate\n`,
    )
  })
