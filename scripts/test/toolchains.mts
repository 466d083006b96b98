/*
 * `npm run test:toolchains`: packs the library, installs it outside the checkout, and uses it as
 * people do: with bundlers, from CommonJS, with old and new TypeScript, in Deno and in Bun. It
 * installs these tools from the npm registry. `-- Next Deno` runs the checks that have such a word.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import express from 'express'
import { chromium } from 'playwright'
import { getChromiumLaunchOptions } from '../../src/cli/system/chromium.ts'
import { projectFolder } from '../../src/cli/system/paths.ts'

const LIMIT_MS = 600_000
const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-toolchains-'))
const env = {
  ...process.env,
  NEXT_TELEMETRY_DISABLED: '1',
  DENO_NO_UPDATE_CHECK: '1',
  DO_NOT_TRACK: '1',
  NO_COLOR: '1',
}

function run(line: string): string {
  const [command, ...args] = line.split(' ')
  return execFileSync(command, args, {
    cwd: folder,
    env,
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: LIMIT_MS,
  }).trim()
}

function write(name: string, text: string): void {
  mkdirSync(path.dirname(path.join(folder, name)), { recursive: true })
  writeFileSync(path.join(folder, name), text)
}

const install = (packages: string) => run(`npm install --no-audit --no-fund ${packages}`)
const tool = (line: string) => run(`node_modules/.bin/${line}`)

/** Every toolchain trains the same model, and must give bitwise the same prediction. */
const TRAIN = `simulate({ workers: 2, steps: 8, localSteps: 2, trainImages: 200, testImages: 20, backend: 'simd' })
  .then((model) => model.predict({ width: 1, height: 1, data: new Uint8Array(3) }))
  .then(({ probabilities }) => 'result ' + Object.values(probabilities).join(' '), (error) => 'result ' + error)`
const IMPORT = "import { simulate } from 'tabswarm'"
let expected = ''

const TYPED = `import { simulate, type StrictSettings } from 'tabswarm'
interface Flat { area: number; district: string }
declare const flats: Flat[]
declare const unchecked: Record<string, unknown>
simulate({ localSteps: 2, schedule: unchecked.schedule }, { data: { inputs: flats, labels: [1] } })
  .then((model) => [model.predict(flats[0]), new Blob([model.toFile()])])
simulate({ robustAggregation: 'median', algorithm: { id: 'fedavg', localSteps: 5 } } satisfies StrictSettings)
// @ts-expect-error
simulate({ workers: 'two' })
// @ts-expect-error
simulate({ schedule: 'cosinus' } satisfies StrictSettings)
`

function compiles(version: string, resolutions: string[]): void {
  install(`typescript@${version}`)
  for (const ending of ['ts', 'mts']) write(`typed.${ending}`, TYPED)
  for (const resolution of resolutions) {
    const module = { node10: 'commonjs', bundler: 'esnext' }[resolution] ?? resolution
    tool(
      `tsc --noEmit --strict --target es2022 --typeRoots none --module ${module} --moduleResolution ${resolution} typed.ts typed.mts`,
    )
  }
}

async function trainsInPage(url: string): Promise<void> {
  const browser = await chromium.launch(getChromiumLaunchOptions({ softwareGpu: true }))
  try {
    const page = await browser.newPage()
    await page.goto(url)
    assert.equal(await page.getByText(/^result /).textContent({ timeout: 90_000 }), expected)
  } finally {
    await browser.close()
  }
}

async function trainsWhenServed(built: string): Promise<void> {
  const server = express()
    .use(express.static(path.join(folder, built)))
    .listen(0, '127.0.0.1')
  await once(server, 'listening')
  await trainsInPage(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`).finally(() =>
    server.close(),
  )
}

async function trainsInNext(bundler: string): Promise<void> {
  install('next react react-dom')
  write(
    'site/app/layout.js',
    'export default function Layout({ children }) { return <html lang="en"><body>{children}</body></html> }',
  )
  write(
    'site/app/page.js',
    `'use client'\n${IMPORT}\nimport { useEffect, useState } from 'react'
    export default function Page() {
      const [text, show] = useState('')
      useEffect(() => void ${TRAIN}.then(show), [])
      return <p>{text}</p>
    }`,
  )
  write(
    'site/app/train/route.js',
    `${IMPORT}\nexport const GET = async () => new Response(await ${TRAIN})`,
  )
  tool(`next build site --${bundler}`)
  const server = spawn(
    'node_modules/.bin/next',
    'start site --hostname 127.0.0.1 --port 0'.split(' '),
    {
      cwd: folder,
      env,
      timeout: LIMIT_MS,
    },
  )
  try {
    let said = ''
    for await (const text of server.stdout.iterator({ destroyOnReturn: false })) {
      said += text
      if (said.includes('Ready')) break
    }
    const [url] = /http:\/\/127\.0\.0\.1:\d+/.exec(said) ?? assert.fail(`next start said: ${said}`)
    await trainsInPage(url)
    assert.equal(await (await fetch(`${url}/train`)).text(), expected)
  } finally {
    server.kill()
  }
}

const checks: Record<string, (tarball: string) => unknown> = {
  'require, also through tsx'() {
    write(
      'program.cjs',
      `const { simulate } = require('tabswarm')\nrequire('tabswarm/playwright')\n${TRAIN}.then(console.log)`,
    )
    assert.equal(run('node program.cjs'), expected)
    install('tsx')
    write('program.ts', `${IMPORT}\n${TRAIN}.then(console.log)`)
    assert.equal(tool('tsx program.ts'), expected)
  },
  'TypeScript 5.0': () => compiles('5.0', ['node10', 'node16', 'nodenext', 'bundler']),
  'TypeScript 5.9': () => compiles('5.9', ['node10', 'node16', 'nodenext', 'bundler']),
  'the latest TypeScript': () => compiles('latest', ['node16', 'nodenext', 'bundler']),
  'publint and arethetypeswrong'(tarball) {
    install('publint @arethetypeswrong/cli')
    tool(`publint run ${tarball} --strict`)
    tool(`attw ${tarball}`)
  },
  Vite() {
    install('vite')
    write('index.html', '<body><script type="module" src="/page.mjs"></script>')
    tool('vite build --outDir by-vite')
    return trainsWhenServed('by-vite')
  },
  'webpack 5'() {
    install('webpack@5 webpack-cli')
    tool('webpack ./page.mjs --mode production --output-path by-webpack')
    write('by-webpack/index.html', '<meta charset="utf-8"><body><script src="main.js"></script>')
    return trainsWhenServed('by-webpack')
  },
  'Next.js with Turbopack, in a page and on the server': () => trainsInNext('turbopack'),
  'Next.js with webpack, in a page and on the server': () => trainsInNext('webpack'),
  Deno() {
    install('deno')
    assert.equal(tool('deno run --allow-all program.mjs'), expected)
  },
  Bun() {
    install('bun')
    assert.equal(tool('bun program.mjs'), expected)
  },
}

const words = process.argv.slice(2)
const chosen = Object.entries(checks).filter(
  ([name]) => words.length === 0 || words.some((word) => name.includes(word)),
)
assert.ok(
  chosen.length > 0,
  `got ${words.join(' ')}; allowed: words of ${Object.keys(checks).join('; ')}`,
)
let failed = 0
try {
  execFileSync('npm', ['pack', '--silent', '--pack-destination', folder], {
    cwd: projectFolder,
    stdio: 'inherit',
  })
  const [tarball] = readdirSync(folder)
  write(
    'package.json',
    JSON.stringify({ private: true, allowScripts: { bun: true, deno: true, esbuild: true } }),
  )
  install(`./${tarball}`)
  write('program.mjs', `${IMPORT}\nconsole.log(await ${TRAIN})`)
  write('page.mjs', `${IMPORT}\n${TRAIN}.then((text) => document.body.append(text))`)
  expected = run('node program.mjs')
  assert.match(expected, /^result( \d\S*){10}$/)
  for (const [name, check] of chosen) {
    try {
      await check(tarball)
      process.stdout.write(`ok      ${name}\n`)
    } catch (error) {
      failed++
      process.stdout.write(
        `FAILED  ${name}: ${error}\n${(error as { stdout?: string }).stdout ?? ''}\n`,
      )
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
process.stdout.write(`${chosen.length - failed} passed, ${failed} failed\n`)
process.exitCode = failed > 0 ? 1 : 0
