import { getTask, scores, toStoredConfig } from '../../../engine/index.ts'
import { buildRepeatCommand, CHECKOUT_COMMAND, type PastRun } from '../../../library/index.ts'
import type { SweepSummary } from '../sweep/sweep-summary.ts'
import { figureColors } from './figure.ts'
import { buildMethodFigure, listSweepMethods, type Method } from './methods.ts'

/*
 * Notebooks for Jupyter (nbformat 4.5): the settings, a cell that repeats the runs, one that reads
 * their metrics with pandas, and the figure, drawn with matplotlib. Runs that lie in the folder
 * `runs` beside the notebook, as in that of a sweep, are not trained again.
 */

export interface NotebookRun extends PastRun {
  /** names its folder in `runs` */
  id: string
  /** the name of the run's line in the figure; runs that differ only in their seed share it */
  method: string
  /** the hash of the averaged model's parameters; null if unknown */
  parametersSha256: string | null
}

interface LabCommand {
  /** the command that starts the lab's command line; default: that of a Git checkout */
  start?: string
  /** the folder in which this command works; default: that of the notebook */
  folder?: string
}

/** The notebook of a single run. */
export const buildRunNotebook = (
  run: NotebookRun,
  { title, ...labCommand }: LabCommand & { title: string },
): string =>
  buildNotebook(title, [run], [{ name: run.method, config: run.config, runs: [] }], labCommand)

/**
 * The notebook of a sweep; null if its summary.json, from an earlier release, does not have the
 * settings.
 */
export function buildSweepNotebook(
  { name, table, runs }: SweepSummary,
  labCommand: LabCommand = {},
): string | null {
  const methods = listSweepMethods({ table, runs })
  const notebookRuns = methods.flatMap(({ name: method, config, runs }) =>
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
  return notebookRuns.length === 0 || notebookRuns.includes(null)
    ? null
    : buildNotebook(name, notebookRuns as NotebookRun[], methods, labCommand)
}

function buildNotebook(
  title: string,
  runs: readonly NotebookRun[],
  methods: readonly Method[],
  { start: startCommand = CHECKOUT_COMMAND, folder = '.' }: LabCommand,
): string {
  const repetitions = runs.map((run) => ({
    run,
    ...buildRepeatCommand(run, { evaluations: true }),
  }))
  const notes = [...new Set(repetitions.flatMap(({ note }) => note ?? []))]
  const { averagedModelField: scoreColumn, factor } = scores[getTask(runs[0].config)]
  const { figure } = buildMethodFigure(methods, 'steps')
  const cells = [
    markdownCell(
      'about',
      `# ${title.replace(/([\\`*_[\]<>#])/g, '\\$1')}

Made by Tabswarm, a federated training lab. Run the cells from top to bottom. They need the lab, pandas and matplotlib.`,
    ),
    codeCell('settings', `settings = ${toPython(findSharedSettings(runs))}`),
    ...(notes.length > 0 ? [markdownCell('notes', notes.join('\n\n'))] : []),
    codeCell(
      'repeat',
      `import json, math, shutil, subprocess
from pathlib import Path

lab = ${toPython(folder)}  # the folder in which you start the lab; change it if this notebook lies elsewhere
start = ${toPython(startCommand.split(' '))}
runs = ${toPython(
        repetitions.map(({ run, words: commandWords }) => ({
          method: run.method,
          seed: run.config.seed,
          folder: run.id.replace(/[^\w-]/g, '-'),
          sha256: run.parametersSha256,
          words: commandWords,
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
    codeCell(
      'read',
      `import pandas as pd

def read(run):
    """The results of the averaged model, and the megabytes that all workers have sent until then."""
    events = pd.read_json(summary_of(run)[1] / "metrics.jsonl", lines=True)
    results = events[events["type"] == "evaluation"].dropna(subset=["${scoreColumn}"])
    results = results.assign(value=results["${scoreColumn}"] * ${factor}, megabytes=(results["payloadBytes"] + results["framingBytes"]) / 1e6)
    curve = results.groupby("step", as_index=False).agg({"value": "first", "megabytes": "sum"})
    return curve.assign(method=run["method"], seed=run["seed"])

curves = pd.concat([read(run) for run in runs], ignore_index=True)
curves`,
    ),
    codeCell(
      'figure',
      `import matplotlib.pyplot as plt

plt.rcParams.update({"font.size": 8, "pdf.fonttype": 42})
figure, axes = plt.subplots(figsize=(3.25, 2.4), layout="constrained")  # inches: the width of a column
looks = ${toPython(lineStyles)}
for i, (method, curve) in enumerate(curves.groupby("method", sort=False)):
    color, line, mark = looks[i % len(looks)]
    seeds = curve.groupby("step")["value"]
    mean, deviation = seeds.mean(), seeds.std().fillna(0)
    axes.plot(mean.index, mean, color=color, linestyle=line, marker=mark, markersize=3, linewidth=1.1, label=method)
    axes.fill_between(mean.index, mean - deviation, mean + deviation, color=color, alpha=0.16, linewidth=0)
axes.set(xlabel="${figure.x.label}", ylabel=${toPython(figure.y.label)})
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
const lineStyles = figureColors.map((color, i) => [
  color,
  ['-', '--', ':', '-.'][i % 4],
  'os^DvPX*'[i],
])

/** The settings that all runs share. */
function findSharedSettings(runs: readonly NotebookRun[]): object {
  const [firstSettings, ...others] = runs.map(({ config }): [string, unknown][] =>
    Object.entries(toStoredConfig(config)),
  )
  const otherSettingsJson = others.map(
    (settings) => new Map(settings.map(([name, value]) => [name, JSON.stringify(value)])),
  )
  return Object.fromEntries(
    firstSettings.filter(([name, value]) =>
      otherSettingsJson.every((other) => other.get(name) === JSON.stringify(value)),
    ),
  )
}

/**
 * Formats a value as a Python literal, with a line for each entry of the outermost list or object.
 */
function toPython(value: unknown, isNested = false): string {
  if (value === null || value === undefined) return 'None'
  if (typeof value === 'boolean') return value ? 'True' : 'False'
  if (typeof value !== 'object') return JSON.stringify(value)
  const isList = Array.isArray(value)
  const entries = isList
    ? value.map((item) => toPython(item, true))
    : Object.entries(value).map(
        ([name, item]) => `${JSON.stringify(name)}: ${toPython(item, true)}`,
      )
  const [open, close] = isList ? '[]' : '{}'
  const isShort = isNested || (isList && value.every((item) => typeof item !== 'object'))
  return isShort
    ? `${open}${entries.join(', ')}${close}`
    : `${open}\n${entries.map((entry) => `    ${entry},\n`).join('')}${close}`
}

const markdownCell = (id: string, source: string) => ({
  cell_type: 'markdown',
  id,
  metadata: {},
  source,
})
const codeCell = (id: string, source: string) => ({
  cell_type: 'code',
  id,
  metadata: {},
  execution_count: null,
  outputs: [],
  source,
})
