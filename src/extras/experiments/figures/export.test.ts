import { unzlibSync } from 'fflate'
import { expect, it } from 'vitest'
import { parseRunConfig, toStoredConfig } from '../../../engine/index.ts'
import type { SweepSummary } from '../sweep/sweep-summary.ts'
import { renderSvg } from './drawing.ts'
import { drawFigure, figureWidths } from './figure.ts'
import { FIRST_CHARACTER_CODE, GLYPH_WIDTHS, loadFont, toPrintableText } from './font.ts'
import { buildMethodFigure, listSweepMethods } from './methods.ts'
import { buildRunNotebook, buildSweepNotebook } from './notebook.ts'
import { renderPdf } from './pdf.ts'

type Run = SweepSummary['runs'][number]

/** Two seeds of each method, evaluated twice. */
const runOf = (algorithm: string, seed: number, accuracies: readonly number[]): Run => ({
  key: `${algorithm}-${seed}`,
  purpose: 'result',
  settings: { algorithm, seed },
  status: 'finished',
  message: null,
  diverged: false,
  machine: null,
  steps: 20,
  seconds: 1,
  accuracy: null,
  consensusDistance: null,
  sentBytes: null,
  parametersSha256: 'ab'.repeat(32),
  curve: accuracies.map((accuracy, i) => ({
    step: 10 * (i + 1),
    epoch: i + 1,
    accuracy,
    loss: 1,
    consensusDistance: null,
    sentBytes: 1e6 * (i + 1),
    seconds: i,
  })),
})
const rowOf = (algorithm: string): SweepSummary['table'][number] => ({
  settings: { algorithm },
  tuned: null,
  planned: 2,
  finished: 2,
  failed: 0,
  accuracy: null,
  localAccuracy: null,
  sentBytes: null,
  config: toStoredConfig(parseRunConfig({ algorithm: { id: algorithm }, seed: 1, workers: 8 })),
})
const sweep: SweepSummary = {
  schema: 'tabswarm/sweep/1',
  name: 'two methods',
  status: 'finished',
  runCount: 4,
  expectedEnd: null,
  machines: [],
  table: [rowOf('d-sum'), rowOf('gt-dsum')],
  runs: [
    runOf('d-sum', 1, [0.3, 0.5]),
    runOf('d-sum', 2, [0.5, 0.7]),
    runOf('gt-dsum', 1, [0.4, 0.6]),
    runOf('gt-dsum', 2, [0.4, 0.6]),
  ],
}

it('a figure has a line for each method, with a band of one standard deviation, and says so in its caption', () => {
  const { figure, caption } = buildMethodFigure(listSweepMethods(sweep), 'steps')
  expect(caption).toBe(
    'Test accuracy of the averaged model on Shapes-10 with 8 workers. Lines are means over 2 seeds, and bands show one standard deviation.',
  )
  expect([figure.x.label, figure.y.label]).toEqual(['Steps', 'Test accuracy on Shapes-10 (%)'])
  expect(figure.lines.map(({ name }) => name)).toEqual(['D-SUM', 'GT-DSUM'])
  const [{ x, y, low = 0, high = 0 }] = figure.lines[0].points
  // The deviation of 30 and 50 is 10 times the square root of 2.
  expect([x, y, low, high]).toEqual([
    10,
    40,
    expect.closeTo(40 - 14.142, 2),
    expect.closeTo(40 + 14.142, 2),
  ])
})

it('bytes are on a logarithmic axis, which leaves out what sent nothing; a single run has no band', () => {
  const [method] = listSweepMethods(sweep)
  const [run] = method.runs
  const curve = [{ ...run.curve[0], step: 5, sentBytes: 0 }, ...run.curve]
  const { figure, caption } = buildMethodFigure([{ ...method, runs: [{ curve }] }], 'megabytes')
  expect(figure.lines[0].points).toEqual([
    { x: 1 / 8, y: 30 },
    { x: 2 / 8, y: 50 },
  ])
  expect(figure.x.label).toBe('MB uploaded per worker')
  expect(caption).toMatch(/Each line is a single run\.$/)
})

it('escapes names in an SVG, and fits them into the width of a column', () => {
  const [method] = listSweepMethods(sweep)
  const name = `<script> & ${'very '.repeat(30)}long`
  const drawing = drawFigure(
    buildMethodFigure([{ ...method, name }], 'steps').figure,
    figureWidths.column,
  )
  const svg = renderSvg(drawing)
  expect(svg).toMatch(/^<svg [^>]*width="234pt"/)
  expect(svg).toContain('>&lt;script&gt; &amp; very ')
  const texts = drawing.shapes.flatMap((shape) => (shape.kind === 'text' ? shape.text : []))
  expect(texts.slice(0, 3).join(' '), 'nothing is left out').toBe(name)
  const places = drawing.shapes.flatMap((shape) =>
    shape.kind === 'text' ? [shape.at] : shape.points,
  )
  expect(
    places.every(([x, y]) => x >= -3 && x <= drawing.width && y >= 0 && y <= drawing.height),
  ).toBe(true)
})

it('a PDF has a correct cross-reference table, and embeds its font', async () => {
  const font = await loadFont()
  const pdf = Buffer.from(
    renderPdf(
      drawFigure(buildMethodFigure(listSweepMethods(sweep), 'steps').figure, figureWidths.column),
      font,
    ),
  )
  const text = pdf.toString('latin1')
  const [, table] = /startxref\n(\d+)\n%%EOF\n$/.exec(text) ?? []
  const places = text.slice(Number(table)).match(/^\d{10} 00000 n /gm) ?? []
  expect(places).toHaveLength(8)
  for (const [i, place] of places.entries())
    expect(text.slice(Number.parseInt(place, 10))).toMatch(new RegExp(`^${i + 1} 0 obj\n`))
  const streams = Array.from(text.matchAll(/\/Length (\d+).*\nstream\n/g), (found) => {
    const begin = found.index + found[0].length
    return Buffer.from(unzlibSync(pdf.subarray(begin, begin + Number(found[1]))))
  })
  expect(streams[0].toString()).toContain('(GT-DSUM) Tj')
  expect(streams[1].equals(font)).toBe(true)
})

it('knows the widths of the letters in the font', async () => {
  const font = Buffer.from(await loadFont())
  const tables = new Map(
    Array.from({ length: font.readUInt16BE(4) }, (_, i) => [
      font.toString('latin1', 12 + 16 * i, 16 + 16 * i),
      font.readUInt32BE(20 + 16 * i),
    ]),
  )
  const [metrics = 0, map = 0] = [tables.get('hmtx'), tables.get('cmap')]
  // The first subtable is in format 4: stretches of letters, each with its first, its last and the
  // distance to its glyphs.
  const letters = map + font.readUInt32BE(map + 8)
  const length = font.readUInt16BE(letters + 6)
  const glyphOf = (code: number) => {
    const stretch =
      Array.from({ length: length / 2 }, (_, i) => letters + 14 + 2 * i).find(
        (at) => font.readUInt16BE(at) >= code,
      ) ?? 0
    const [first, delta, offset] = [1, 2, 3].map((part) =>
      font.readUInt16BE(stretch + part * length + 2),
    )
    if (first > code) return 0
    return offset === 0
      ? (code + delta) % 65_536
      : font.readUInt16BE(stretch + 3 * length + 2 + offset + 2 * (code - first))
  }
  const text = toPrintableText('Dirichlet α 0.1 (%), GT-DSUM: “each-round” – é')
  expect(text).toBe('Dirichlet alpha 0.1 (%), GT-DSUM: "each-round" - e')
  for (const letter of text) {
    const code = letter.charCodeAt(0)
    expect([letter, GLYPH_WIDTHS[code - FIRST_CHARACTER_CODE]]).toEqual([
      letter,
      font.readUInt16BE(metrics + 4 * glyphOf(code)),
    ])
  }
  expect(toPrintableText('模型 {x}')).toBe('?? ?x?')
})

interface Cell {
  cell_type: string
  id: string
  source: string
}

it('notebooks are valid, and have the settings, the command, the metrics and the figure', () => {
  const config = parseRunConfig({
    algorithm: { id: 'gt-dsum' },
    dataset: 'own',
    classNames: ['"cat"', "Ana's dog"],
  })
  const single = buildRunNotebook(
    { id: 'run/1', method: 'GT-DSUM', config, parametersSha256: null },
    { title: 'My *first* run', start: 'tabswarm' },
  )
  for (const text of [single, buildSweepNotebook(sweep) ?? '']) {
    const { cells, ...notebook }: { cells: Cell[] } = JSON.parse(text)
    expect(notebook).toMatchObject({
      nbformat: 4,
      nbformat_minor: 5,
      metadata: { kernelspec: { name: 'python3' } },
    })
    expect(new Set(cells.map(({ id }) => id)).size).toBe(cells.length)
    for (const cell of cells) {
      expect(cell.id).toMatch(/^[\w-]{1,64}$/)
      const isCode = cell.cell_type === 'code'
      expect(Object.keys(cell).sort()).toEqual(
        [
          'cell_type',
          'id',
          'metadata',
          'source',
          ...(isCode ? ['execution_count', 'outputs'] : []),
        ].sort(),
      )
    }
    expect(cells.filter(({ cell_type }) => cell_type === 'code').map(({ id }) => id)).toEqual([
      'settings',
      'repeat',
      'read',
      'figure',
    ])
  }
  expect(single).toContain('My \\\\*first\\\\* run')
  expect(JSON.parse(single).cells.find(({ id }: Cell) => id === 'repeat').source).toContain(
    String.raw`"words": ["simulate", "--dataset", "folder:PATH", "--class-names=\"cat\", Ana's dog", "--image-statistics", "cifar10", "--algorithm", "gt-dsum"`,
  )
  expect(single).toContain('in place of PATH')
  expect(
    buildSweepNotebook({ ...sweep, table: sweep.table.map(({ config: _, ...row }) => row) }),
  ).toBeNull()
})

it('names typed rules by the lines in which they differ, and their constants by name', () => {
  const rules = ['m = 0.5 m + g\nx = mix(x - eta m)', 'm = 0.9 m + g\nx = mix(x - eta m)']
  const rows = rules.map((rule) => ({
    ...rowOf('own-rule'),
    settings: { 'algorithm.rule': rule, 'algorithm.rule.K': 4 },
  }))
  expect(listSweepMethods({ table: rows, runs: [] }).map(({ name }) => name)).toEqual([
    'm = 0.5 m + g, K 4',
    'm = 0.9 m + g, K 4',
  ])
})
