import { getTask, scores, toStoredConfig } from '../../../engine/index.ts'
import { buildRepeatCommand, CHECKOUT_COMMAND, type PastRun } from '../../../library/index.ts'
import type { SweepSummary } from '../sweep/sweep-summary.ts'
import { colors } from './figure.ts'
import { figureOf, type Method, methodsOf } from './methods.ts'

/*
 * Notebooks for Jupyter (nbformat 4.5): the settings, a cell that repeats the runs, one that reads
 * their metrics with pandas, and the figure, drawn with matplotlib. Runs that lie in the folder
 * `runs` beside the notebook, as in that of a sweep, are not trained again.
 */

export interface NotebookRun extends PastRun {
  /** names its folder in `runs` */
  id: string
  method: string
  /** of the averaged model; null if unknown */
  parametersSha256: string | null
}

interface Lab {
  /** starts the lab's command line; default: in a checkout */
  start?: string
  /** the folder in which this command works; default: that of the notebook */
  folder?: string
}

/** The notebook of a single run. */
export const notebookOfRun = (
  run: NotebookRun,
  { title, ...lab }: Lab & { title: string },
): string => notebookOf(title, [run], [{ name: run.method, config: run.config, runs: [] }], lab)

/**
 * The notebook of a sweep; null if its summary.json, from an earlier release, does not have the
 * settings.
 */
export function notebookOfSweep({ name, table, runs }: SweepSummary, lab: Lab = {}): string | null {
  const methods = methodsOf({ table, runs })
  const all = methods.flatMap(({ name: method, config, runs }) =>
    runs.map(
      ({ key, settings, parametersSha256 }): NotebookRun | null =>
        config && {
          id: key,
          method,
          parametersSha256,
          config: { ...config, seed: Number(settings.seed ?? config.seed) },
        },
    ),
  )
  return all.length === 0 || all.includes(null)
    ? null
    : notebookOf(name, all as NotebookRun[], methods, lab)
}

function notebookOf(
  title: string,
  runs: readonly NotebookRun[],
  methods: readonly Method[],
  { start = CHECKOUT_COMMAND, folder = '.' }: Lab,
): string {
  // Repeated runs test the averaged model each time, for whole curves. The model stays the same.
  const repetitions = runs.map((run) => ({
    run,
    ...buildRepeatCommand(
      { ...run, config: { ...run.config, evaluateAveraged: 'always' } },
      { evaluations: true },
    ),
  }))
  const notes = [...new Set(repetitions.flatMap(({ note }) => note ?? []))]
  const { averaged: value, factor } = scores[getTask(runs[0].config)]
  const { figure } = figureOf(methods, 'steps')
  const cells = [
    markdown(
      'about',
      `# ${title.replace(/([\\`*_[\]<>#])/g, '\\$1')}

Made by Tabswarm, a federated training lab. Run the cells from top to bottom. They need the lab, pandas and matplotlib.`,
    ),
    code('settings', `settings = ${python(settingsOf(runs))}`),
    ...(notes.length > 0 ? [markdown('notes', notes.join('\n\n'))] : []),
    code(
      'repeat',
      `import json, math, shutil, subprocess
from pathlib import Path

lab = ${python(folder)}  # the folder in which you start the lab; change it if this notebook lies elsewhere
start = ${python(start.split(' '))}
runs = ${python(
        repetitions.map(({ run, words }) => ({
          method: run.method,
          seed: run.config.seed,
          folder: run.id.replace(/[^\w-]/g, '-'),
          sha256: run.parametersSha256,
          words,
        })),
      )}

def summary_of(run):
    """The summary of a finished run, and its folder."""
    for file in Path("runs", run["folder"]).rglob("summary.json"):
        summary = json.loads(file.read_text(encoding="utf-8"))
        if summary["status"] == "finished":
            return summary, file.parent

for run in runs:
    if not summary_of(run):
        out = Path("runs", run["folder"]).resolve()
        subprocess.run([shutil.which(start[0]) or start[0], *start[1:], *run["words"], "--out", str(out)], cwd=lab, check=True)
    same = summary_of(run)[0]["parametersSha256"] == run["sha256"]
    print(run["method"], "seed", run["seed"], "" if run["sha256"] is None else "has the same model" if same else "has another model")`,
    ),
    code(
      'read',
      `import pandas as pd

def read(run):
    """The results of the averaged model, and the megabytes that all workers have sent until then."""
    events = pd.read_json(summary_of(run)[1] / "metrics.jsonl", lines=True)
    results = events[events["type"] == "evaluation"].dropna(subset=["${value}"])
    results = results.assign(value=results["${value}"] * ${factor}, megabytes=(results["payloadBytes"] + results["framingBytes"]) / 1e6)
    curve = results.groupby("step", as_index=False).agg({"value": "first", "megabytes": "sum"})
    return curve.assign(method=run["method"], seed=run["seed"])

curves = pd.concat([read(run) for run in runs], ignore_index=True)
curves`,
    ),
    code(
      'figure',
      `import matplotlib.pyplot as plt

plt.rcParams.update({"font.size": 8, "pdf.fonttype": 42})
figure, axes = plt.subplots(figsize=(3.25, 2.4), layout="constrained")  # inches: the width of a column
looks = ${python(looks)}
for i, (method, curve) in enumerate(curves.groupby("method", sort=False)):
    color, line, mark = looks[i % len(looks)]
    seeds = curve.groupby("step")["value"]
    mean, deviation = seeds.mean(), seeds.std().fillna(0)
    axes.plot(mean.index, mean, color=color, linestyle=line, marker=mark, markersize=3, linewidth=1.1, label=method)
    axes.fill_between(mean.index, mean - deviation, mean + deviation, color=color, alpha=0.16, linewidth=0)
axes.set(xlabel="${figure.x.label}", ylabel=${python(figure.y.label)})
axes.legend(frameon=False, fontsize=7)
figure.savefig("figure.pdf")`,
    ),
  ]
  const metadata = {
    kernelspec: { display_name: 'Python 3', language: 'python', name: 'python3' },
    language_info: { name: 'python' },
  }
  return `${JSON.stringify({ cells, metadata, nbformat: 4, nbformat_minor: 5 }, null, 1)}\n`
}

/** Color, dashes and mark of each line, as matplotlib calls them. */
const looks = colors.map((color, i) => [color, ['-', '--', ':', '-.'][i % 4], 'os^DvPX*'[i]])

/** The settings that all runs share. */
function settingsOf(runs: readonly NotebookRun[]): object {
  const [first, ...others] = runs.map(({ config }): [string, unknown][] =>
    Object.entries(toStoredConfig(config)),
  )
  const written = others.map(
    (settings) => new Map(settings.map(([name, value]) => [name, JSON.stringify(value)])),
  )
  return Object.fromEntries(
    first.filter(([name, value]) =>
      written.every((other) => other.get(name) === JSON.stringify(value)),
    ),
  )
}

/** A value as Python writes it, with a line for each entry of the outermost list or object. */
function python(value: unknown, isInner = false): string {
  if (value === null || value === undefined) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (typeof value !== 'object') return JSON.stringify(value)
  const isList = Array.isArray(value)
  const entries = isList
    ? value.map((one) => python(one, true))
    : Object.entries(value).map(([name, one]) => `${JSON.stringify(name)}: ${python(one, true)}`)
  const [open, close] = isList ? '[]' : '{}'
  const isShort = isInner || (isList && value.every((one) => typeof one !== 'object'))
  return isShort
    ? `${open}${entries.join(', ')}${close}`
    : `${open}\n${entries.map((entry) => `    ${entry},\n`).join('')}${close}`
}

const markdown = (id: string, source: string) => ({
  cell_type: 'markdown',
  id,
  metadata: {},
  source,
})
const code = (id: string, source: string) => ({
  cell_type: 'code',
  id,
  metadata: {},
  execution_count: null,
  outputs: [],
  source,
})
