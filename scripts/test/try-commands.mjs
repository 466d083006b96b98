// Tries every command of an installed lab once, with settings that take seconds.
import { spawn, spawnSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { projectFolder } from '../../setup/index.mjs'

const START_LIMIT_MS = 60_000
const COMMAND_LIMIT_MS = 180_000
const tiny = '--workers 2 --steps 4 --train-images 80 --test-images 20'.split(' ')
const cifarRecord = 1 + 32 * 32 * 3

/**
 * A trial for each command, by its name. Later trials use files that earlier ones have written.
 * @type {Record<string, (lab: InstalledLab) => unknown>}
 */
const trials = {
  simulate(lab) {
    lab.finishes('simulate', ...tiny)
    lab.finishes(
      'simulate',
      '--dataset',
      'table:wine',
      '--workers',
      '2',
      '--steps',
      '5',
      '--out',
      'tables',
    )
  },
  run(lab) {
    lab.finishes('run', ...tiny, '--software-gpu')
    lab.finishes('run', ...tiny, '--headless-workers')
  },
  serve: (lab) => lab.whileServed(checkLab),
  worker: (lab) =>
    lab.whileServed((url) =>
      lab.whileRunning(['worker', '--join', url], /waiting for a run/, () => {}),
    ),
  sweep(lab) {
    writeFileSync(
      lab.file('tiny.yaml'),
      'base: { workers: 2, steps: 2, trainImages: 80, testImages: 20 }\naxes: { seed: [1, 2] }\n',
    )
    lab.says(/\| 2 of 2 /m, 'sweep', 'tiny.yaml', '--out', 'sweeps/tiny')
  },
  record(lab) {
    lab.writes(
      'record.json',
      'record',
      path.dirname(lab.model),
      '--by',
      'A trial',
      '--out',
      'record.json',
    )
    lab.says(/The record holds/, 'record', 'record.json', '--out', 'repeated')
  },
  report: (lab) => lab.writes('page.md', 'report', 'sweeps', '--out', 'page.md'),
  trace: (lab) => lab.writes('trace.json', 'trace', path.dirname(lab.model), '--out', 'trace.json'),
  paper: (lab) => lab.says(/runs, about/, 'paper'),
  predict(lab) {
    copyFileSync(path.join(projectFolder, 'docs/first-screen.png'), lab.file('picture.png'))
    lab.says(/^picture\.png +\w+ \d/, 'predict', lab.model, 'picture.png')
    writeFileSync(lab.file('wines.csv'), 'alcohol;hue\n13,5;1,1\n')
    const [run] = readdirSync(lab.file('tables'))
    lab.says(
      /^1 +(first|second|third) \d/,
      'predict',
      path.join('tables', run, 'model.safetensors'),
      'wines.csv',
    )
  },
  write(lab) {
    lab.finishes('simulate', ...tiny, '--dataset', 'speeches', '--out', 'texts')
    const [run] = readdirSync(lab.file('texts'))
    lab.says(
      /^We .{20}/s,
      'write',
      path.join('texts', run, 'model.safetensors'),
      'We ',
      '--length',
      '20',
    )
  },
  export(lab) {
    lab.writes('model.onnx', 'export', lab.model, '--onnx', 'model.onnx')
    lab.writes('model.html', 'export', lab.model, '--html', 'model.html')
  },
  evaluate: (lab) =>
    lab.says(/on 20 test images.*\naccuracy \d/, 'evaluate', lab.model, '--test-images', '20'),
  exporter: (lab) => lab.writes('tabswarm_export.py', 'exporter'),
  verify(lab) {
    const cases = path.join(projectFolder, 'src/cluster/reference/cases')
    lab.says(/1 passed, 0 failed/, 'verify', path.join(cases, readdirSync(cases)[0]))
  },
  quadratic: (lab) => lab.says(/tail mean/, 'quadratic', '--steps', '10'),
  algorithms: (lab) => lab.says(/GT-DSUM/, 'algorithms', 'gt-dsum'),
  attacks: (lab) =>
    lab.says(
      /\| D-SUM \| none \|/,
      ...'attacks --algorithms d-sum --attackers 0 --aggregators none --workers 3 --steps 1'.split(
        ' ',
      ),
    ),
  datasets(lab) {
    const folder = lab.file('cifar-10-batches-bin')
    mkdirSync(folder)
    for (const name of ['data_batch_1.bin', 'test_batch.bin'])
      writeFileSync(path.join(folder, name), new Uint8Array(20 * cifarRecord))
    lab.runs('datasets', 'cifar10', '--from', folder, '--part')
  },
  completion: (lab) => lab.says(/complete -o filenames/, 'completion', 'bash'),
}

/**
 * Tries all commands.
 * @returns {Promise<string>} how many there are; throws an Error that names a command that failed
 */
export async function tryCommands(lab) {
  const [, listed] = lab.runs('--help').split(/^Train:$/m)
  const names = [...listed.matchAll(/^ {2}([a-z]+)/gm)]
    .map(([, name]) => name)
    .filter((name) => name !== 'help')
  const untried = names.filter((name) => !(name in trials))
  if (untried.length > 0)
    throw new Error(`scripts/test/try-commands.mjs does not try ${untried.join(', ')}`)
  for (const [name, trial] of Object.entries(trials)) {
    if (!names.includes(name)) throw new Error(`there is no command ${name}`)
    await trial(lab)
    process.stdout.write(`  ${name} works\n`)
  }
  return `${names.length} commands`
}

/** A lab that npm has installed in a folder. */
export class InstalledLab {
  constructor(folder, env) {
    this.folder = folder
    this.env = env
  }

  get command() {
    return path.join(this.folder, 'node_modules/.bin/tabswarm')
  }

  get model() {
    const runs = readdirSync(this.file('results')).sort()
    return path.join('results', runs[0], 'model.safetensors')
  }

  file(name) {
    return path.join(this.folder, name)
  }

  /** @returns the command's output; throws an Error if the command failed */
  runs(...args) {
    const { status, stdout, stderr, error } = this.start(...args)
    if (status !== 0)
      throw new Error(
        `tabswarm ${args.join(' ')} ended with ${error?.message ?? status}: ${stderr.slice(-2_000)}`,
      )
    return stdout
  }

  start(...args) {
    return spawnSync(this.command, args, {
      cwd: this.folder,
      env: this.env,
      encoding: 'utf8',
      timeout: COMMAND_LIMIT_MS,
    })
  }

  says(expected, ...args) {
    const output = this.runs(...args)
    if (!expected.test(output)) throw new Error(`tabswarm ${args.join(' ')} said ${output}`)
  }

  finishes(...args) {
    const summary = this.runs(...args, '--json')
      .trim()
      .split('\n')
      .at(-1)
    if (JSON.parse(summary).status !== 'finished')
      throw new Error(`tabswarm ${args.join(' ')} said ${summary}`)
  }

  writes(file, ...args) {
    this.runs(...args)
    if (!existsSync(this.file(file)) || readFileSync(this.file(file)).length === 0)
      throw new Error(`tabswarm ${args.join(' ')} wrote no ${file}`)
  }

  /**
   * Starts a command that runs until it is stopped, waits for the expected output, calls `use` with
   * it, and stops the command as Ctrl-C does.
   */
  async whileRunning(args, expected, use) {
    const child = spawn(this.command, args, { cwd: this.folder, env: this.env })
    const ended = new Promise((resolve) =>
      child.on('exit', (code, signal) => resolve(signal ?? code)),
    )
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text))
    try {
      const [match] = await until(
        () => expected.exec(output),
        () => `tabswarm ${args.join(' ')} said ${output}`,
      )
      await use(match)
    } finally {
      child.kill('SIGINT')
    }
    const code = await ended
    if (code !== 0) throw new Error(`tabswarm ${args.join(' ')} ended with ${code}: ${output}`)
  }

  whileServed(use, ...flags) {
    return this.whileRunning(
      ['--port', '0', '--no-open', '--no-backbone', ...flags],
      /http:\S+/,
      use,
    )
  }
}

/** Checks that a lab serves its page, a script and the signaling server. */
export async function checkLab(url) {
  const fetched = async (place) => {
    const answer = await fetch(new URL(place, url))
    if (!answer.ok) throw new Error(`${place}: ${answer.status}`)
    return answer.text()
  }
  const page = await until(
    () => fetched('.').catch(() => null),
    () => `${url} does not answer`,
  )
  const [, script = 'no script'] = /src="(\S+\.js)"/.exec(page) ?? []
  await fetched(script)
  await fetched('peer/peerjs/id')
}

/**
 * Waits until `attempt` returns something, and returns that.
 * @param failure makes the message of the Error if it takes too long
 */
export async function until(attempt, failure) {
  for (
    const startedAt = performance.now();
    performance.now() - startedAt < START_LIMIT_MS;
    await pause(250)
  ) {
    const result = await attempt()
    if (result) return result
  }
  throw new Error(failure())
}
