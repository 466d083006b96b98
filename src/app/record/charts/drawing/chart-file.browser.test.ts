// @module-tag long

import '../../../base/styles/styles.css'
import './line-chart.css'
import { expect, it } from 'vitest'
import { runLineStyles } from '../../past-runs/line-styles.ts'
import { createWorkerLines, meanLine } from '../chart.ts'
import { rawKey, readLine } from '../rows.ts'
import { renderChartsToSvg } from './chart-file.tsx'
import { RAW_LINE_OPACITY } from './marks.ts'

const EVIL = `</text><img src=x onerror="alert('1')"> & var(--card)`
const chartOf = (rows, lines) => ({
  title: 'T',
  x: { label: 'steps' },
  y: { label: '', format: String },
  lines: lines.map((line) => readLine(rows, line)),
})

const parsed = (svg: string) =>
  new DOMParser().parseFromString(svg, 'image/svg+xml').documentElement

it('exports a standalone SVG in light colors from a dark page, and escapes its texts', () => {
  document.documentElement.dataset.mantineColorScheme = 'dark'
  const lines = createWorkerLines([EVIL, ...Array.from({ length: 9 }, (_, i) => `W${i}`)])
  const rows = [1, 2, 3].map((x) => ({ x, step: x, w0: x, w8: 2 * x }))
  const { svg, width, height } = renderChartsToSvg(
    [chartOf(rows, lines), { ...chartOf(rows, lines), title: 'U' }],
    EVIL,
  )
  delete document.documentElement.dataset.mantineColorScheme
  expect(
    svg
      .replaceAll('http://www.w3.org/2000/svg', '')
      .match(/https?:|url\(|src="|href=|class=|style=|oklab/),
  ).toBeNull()
  const file = parsed(svg)
  expect([file.getAttribute('width'), file.getAttribute('height')]).toEqual([
    `${width}`,
    `${height}`,
  ])
  const texts = [...file.querySelectorAll('text')].map(({ textContent }) => textContent)
  expect(texts.filter((text) => text === EVIL)).toHaveLength(3)
  expect(texts).toEqual(expect.arrayContaining(['T', 'U', 'steps', '0']))
  expect(file.querySelector('rect')?.getAttribute('fill')).toBe('rgb(255, 255, 255)')
  // The first worker's blue, and the darker one of the ninth.
  for (const color of ['rgb(0, 114, 178)', 'rgb(0, 54, 87)'])
    expect(svg).toContain(`stroke="${color}"`)
  expect(document.querySelector('.chart-sheet')).toBeNull()
})

it('draws a line with its gaps, inside the axes', () => {
  const rows = [1, 2, 3, 4, 5].map((x) => ({ x, step: x, mean: x === 3 ? undefined : x }))
  const file = parsed(renderChartsToSvg([chartOf(rows, [meanLine])]).svg)
  const line = [...file.querySelectorAll('path')].find(
    (path) => path.getAttribute('d')?.match(/[ML]/g)?.join('') === 'MLML',
  )
  const places = (line?.getAttribute('d') ?? '')
    .slice(1)
    .split(/[ML]/)
    .map((point) => point.split(' ').map(Number))
  expect(places[0][0]).toBeLessThan(places[3][0])
  expect(places[0][1]).toBeGreaterThan(places[3][1])
})

it('names each of six compared runs by a letter, on its line and in the legend', () => {
  const earlier = runLineStyles.map((lineStyle, i) => ({
    name: `Run ${i}`,
    ...lineStyle,
    points: [1, 2, 3].map((x) => ({ x, y: i + x, raw: i })),
  }))
  const texts = [
    ...parsed(renderChartsToSvg([{ ...chartOf([], []), lines: earlier }]).svg).querySelectorAll(
      'text',
    ),
  ].map(({ textContent }) => textContent)
  for (const { name, letter } of earlier)
    expect(texts).toEqual(expect.arrayContaining([`${letter}: ${name}`, letter.repeat(3)]))
})

it('draws raw values behind smoothed lines, and with many workers only behind the aggregate lines', () => {
  const rawPaths = (workers: number) => {
    const lines = [
      ...createWorkerLines(Array.from({ length: workers }, (_, rank) => `W${rank}`)),
      meanLine,
    ]
    const values = (x: number) =>
      lines.flatMap(
        ({ key }) =>
          [
            [key, x],
            [rawKey(key), 2 * x],
          ] as const,
      )
    const rows = [1, 2].map((x) => ({ x, step: x, ...Object.fromEntries(values(x)) }))
    return (
      renderChartsToSvg([chartOf(rows, lines)]).svg.split(`stroke-opacity="${RAW_LINE_OPACITY}"`)
        .length - 1
    )
  }
  expect([1, 8, 9, 32].map(rawPaths)).toEqual([2, 9, 1, 1])
})
