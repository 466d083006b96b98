import { Button, Menu } from '@mantine/core'
import { Share2Icon } from 'lucide-react'
import { buildRunFileName, downloadFile } from '../../../../app/api/base.ts'
import { exportTexts, saveCsvTable } from '../../../../app/api/dashboard.ts'
import { addToLog, loadMetrics } from '../../../../app/api/lab.ts'
import { saveTensorBoard } from '../../../../app/api/records.ts'
import { CopyButton } from '../../../../app/api/widgets.ts'
import { getErrorMessage } from '../../../../engine/index.ts'
import { escapeText, svgOf } from '../../figures/drawing.ts'
import { drawFigure } from '../../figures/figure.ts'
import { figureOf, nameOf } from '../../figures/methods.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import { figure, htmlPage, textTable } from '../report/html.ts'
import {
  commonText,
  MAX_DRAWN,
  type SweepCurve,
  scoreOf,
  unlikeText,
  usualTarget,
  verdictOn,
} from '../results/curves.ts'
import { columnsOf } from '../results/SweepTable.tsx'
import { CHAT_LINK, linkWith, MAX_LINK } from './reported.ts'
import type { KeptRecord } from './results.ts'
import { type Comparison, linkTo } from './store.ts'
import { comparisonTexts as words } from './texts.ts'

interface Props {
  comparison: Comparison
  name: string
  curves: readonly SweepCurve[]
  /** the runs of these curves, which may come from a link */
  shown: readonly RunRecord[]
  own: readonly KeptRecord[]
}

export function ShareMenu(props: Props) {
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" leftSection={<Share2Icon />}>
          {words.share}
        </Button>
      </Menu.Target>
      <Menu.Dropdown maw={320}>
        <Items {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

function Items({ comparison, name, curves, shown, own }: Props) {
  const file = buildRunFileName(name, Date.now())
  const link = linkWith(comparison, shown)
  const fits = link.length <= MAX_LINK
  const saveEvents = () => {
    const runs = own.map(({ run, settings }) => ({
      name: nameOf(settings),
      endedAtMs: run.endedAtMs,
      read: () => loadMetrics(run),
    }))
    saveTensorBoard(file, runs).catch((error: unknown) => addToLog('error', getErrorMessage(error)))
  }
  return (
    <>
      {!fits && <Menu.Label>{words.tooLong}</Menu.Label>}
      {fits && link.length > CHAT_LINK && <Menu.Label>{words.longForChats}</Menu.Label>}
      <CopyButton value={fits ? link : linkTo({ text: comparison.text })}>
        {({ copied, copy }) => (
          <Menu.Item closeMenuOnClick={false} onClick={copy}>
            {copied ? words.copied : fits ? words.copyLink : words.copySettings}
          </Menu.Item>
        )}
      </CopyButton>
      <Menu.Item
        disabled={shown.length === 0}
        onClick={() => downloadFile(`${file}.html`, new Blob([pageOf(name, curves, link)]))}
      >
        {words.savePage}
      </Menu.Item>
      <Menu.Item disabled={shown.length === 0} onClick={() => saveCsvTable(file, sheetOf(curves))}>
        {words.saveTable}
      </Menu.Item>
      <Menu.Item onClick={() => downloadFile(`${file}.yaml`, new Blob([comparison.text]))}>
        {words.saveFile}
      </Menu.Item>
      <Menu.Item disabled={own.length === 0} onClick={saveEvents}>
        {exportTexts.tensorBoard}
      </Menu.Item>
    </>
  )
}

const sheetOf = (curves: readonly SweepCurve[]) => [
  [
    'name',
    'seeds',
    curves.some(({ row }) => row.r2) ? 'r2' : 'accuracy',
    'low',
    'high',
    'localAccuracy',
    curves[0].method.isPerWorker ? 'bytesPerWorker' : 'sentBytes',
  ],
  ...curves.map(({ method, row }) => {
    const { mean, interval } = scoreOf(row) ?? {}
    return [
      method.name,
      row.finished,
      mean,
      interval?.[0],
      interval?.[1],
      row.localAccuracy?.mean,
      row.sentBytes,
    ]
  }),
]

/** One file without scripts, which leads back to the lab. */
function pageOf(name: string, curves: readonly SweepCurve[], link: string): string {
  const columns = columnsOf(curves, usualTarget(curves))
  const methods = curves
    .flatMap(({ method }) => (method.runs.length > 0 ? method : []))
    .slice(0, MAX_DRAWN)
  const figures = (['steps', 'megabytes'] as const)
    .map((axis) => figureOf(methods, axis))
    .filter((one) => one.figure.lines.some(({ points }) => points.length > 0))
    .map((one) => figure(one.figure.title, svgOf(drawFigure(one.figure, 400)), one.caption))
  const sentences = [words.reported, commonText(curves), verdictOn(curves), unlikeText(curves)]
  const parts = [
    ...sentences.map((text) => `<p>${escapeText(text ?? '')}</p>`),
    `<p><a href="${escapeText(link)}">${words.again}</a></p>`,
    `<div class="charts">${figures.join('')}</div>`,
    textTable(
      columns.map(({ title }) => title),
      curves.map((curve) => columns.map(({ cell }) => cell(curve))),
    ),
  ]
  return htmlPage(name, parts.join('\n'))
}
