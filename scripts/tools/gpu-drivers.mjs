// Vulkan drivers for testing the WebGPU engine on a machine without a GPU. `npm run gpu-drivers` unpacks the drivers of Debian or Ubuntu
// into .cache, and does not change the system's own.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { findChromium } from '../chromium.mjs'
import { projectFolder, runScript, SetupError } from '../setup.mjs'

const folder = path.join(projectFolder, '.cache/gpu-drivers')
const packages = ['libvulkan1', 'mesa-vulkan-drivers', 'libdrm2', 'libdrm-amdgpu1', 'libdrm-radeon1', 'libdrm-intel1']
/** The GPUs to compile for: AMD's RX 7900 series. Other names that the compiler knows are navi21 and vega10. */
const AMD_FAMILY = 'navi31'
const compileOnly = path.join(folder, 'libcompile-only.so')

/**
 * Environment variables that make a process use a driver for WebGPU (of the package `webgpu`). `lavapipe` computes on the CPU, but the lab
 * treats it as hardware. `swiftshader` is Chromium's software adapter. `amd` compiles shaders for AMD's GPUs, but does not run them.
 * @param {'lavapipe' | 'swiftshader' | 'amd'} name
 * @returns {Record<string, string>} throws a SetupError if the driver is missing
 */
export function driverEnvironment(name) {
  const libraries = findLibraries()
  if (!libraries || !existsSync(compileOnly))
    throw new SetupError(
      'The Vulkan drivers for checks without a GPU are not here: `npm run gpu-drivers` unpacks them into .cache (Debian or Ubuntu, 100 MB).',
    )
  const use = (file) => ({ LD_LIBRARY_PATH: libraries, VK_DRIVER_FILES: manifest(name, file), VK_ICD_FILENAMES: manifest(name, file) })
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
    throw new SetupError('The software adapter is not here: it comes with Chromium, as libvk_swiftshader.so beside its executable.')
  return use(adapter)
}

/** Writes the file that tells the Vulkan loader where a driver is. */
function manifest(name, library) {
  const file = path.join(folder, `${name}.json`)
  writeFileSync(file, JSON.stringify({ file_format_version: '1.0.0', ICD: { library_path: library, api_version: '1.3.0' } }))
  return file
}

/** The folder of the unpacked libraries, which is named after the machine's architecture; null before set-up. */
function findLibraries() {
  const root = path.join(folder, 'root/usr/lib')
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
  for (const name of readdirSync(downloads)) run('dpkg', ['-x', path.join(downloads, name), path.join(folder, 'root')])
  rmSync(downloads, { recursive: true })
  run('cc', ['-shared', '-fPIC', '-O2', '-o', compileOnly, path.join(projectFolder, 'scripts/tools/compile-only.c'), '-ldl'])

  const libraries = findLibraries()
  const needed = ['libvulkan_lvp.so', 'libvulkan_radeon.so'].map((name) => path.join(libraries, name))
  const missing = run('ldd', needed, folder, { LD_LIBRARY_PATH: libraries }).match(/\S+(?= => not found)/g)
  if (missing) throw new SetupError(`The drivers also need these libraries of your system's packages: ${[...new Set(missing)].join(', ')}`)
}

/** Flags of apt-get for Debian 12, whose Mesa is too old for WebGPU. They select its backports, from the same server as the system's packages. */
function newestSource() {
  const system = readFileSync('/etc/os-release', 'utf8')
  if (!/^ID=debian$/m.test(system) || !/^VERSION_ID="12"$/m.test(system)) return []
  const filter = ['Created-By: Packages', 'Release: bookworm', 'Component: main']
  const [place] = run('apt-get', ['indextargets', '--format', '$(REPO_URI)', ...filter]).split('\n')
  const list = path.join(folder, 'sources.list')
  writeFileSync(list, `deb ${place} bookworm main\ndeb ${place} bookworm-backports main\n`)
  const places = { 'Etc::SourceList': list, 'Etc::SourceParts': '/dev/null', 'State::Lists': path.join(folder, 'lists') }
  return ['-t', 'bookworm-backports', ...Object.entries(places).map(([key, value]) => `-oDir::${key}=${value}`)]
}

function run(command, args, cwd = folder, env = {}) {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, env: { ...process.env, ...env }, encoding: 'utf8' })
  if (status === 0) return stdout
  const reason = error ? error.message : stderr.trim().split('\n').at(-1)
  throw new SetupError(`Unpacking the Vulkan drivers takes apt-get, dpkg and a C compiler; ${command} failed: ${reason}`)
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  await runScript(async () => {
    unpackDrivers()
    process.stdout.write(
      `The drivers are in ${path.relative(process.cwd(), folder)}: npm run test:gpu-drivers, npm run lab -- bench gpu-estimate\n`,
    )
  })
