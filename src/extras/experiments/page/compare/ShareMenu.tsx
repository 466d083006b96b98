/*
 * The menu that shares a comparison: as a link, a page, a sweep file or TensorBoard
 * events.
 */

import { Button, Menu } from '@mantine/core'
import { Share2Icon } from 'lucide-react'
import { buildRunFileName, downloadFile } from '../../../../app/api/base.ts'
import { exportTexts } from '../../../../app/api/dashboard.ts'
import { addToLog, loadMetrics } from '../../../../app/api/lab.ts'
import { saveTensorBoard } from '../../../../app/api/records.ts'
import { CopyButton } from '../../../../app/api/widgets.ts'
import { getErrorMessage } from '../../../../engine/index.ts'
import { escapeText, renderSvg } from '../../figures/drawing.ts'
import { drawFigure } from '../../figures/figure.ts'
import { buildMethodFigure, nameMethod } from '../../figures/methods.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import { listColumns } from '../../table/columns.ts'
import { METHOD_TITLE } from '../../table/text.ts'
import { renderFigure, renderPage, renderTextTable } from '../report/html.ts'
import {
  chooseDefaultTarget,
  describeSharedConfig,
  describeWinner,
  MAX_DRAWN_CURVES,
  type SweepCurve,
  warnOfUnequalConditions,
} from '../results/curves.ts'
import { buildResultsLink, MAX_CHAT_LINK_LENGTH, MAX_LINK_LENGTH } from './reported.ts'
import type { StoredRecord } from './results.ts'
import { buildComparisonLink, type Comparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'

interface Props {
  /** the compared settings; its `text` is a sweep file in YAML */
  comparison: Comparison
  name: string
  curves: readonly SweepCurve[]
  /** the runs of these curves, which may come from a link */
  shownRuns: readonly RunRecord[]
  /** the runs that this browser has computed */
  localRuns: readonly StoredRecord[]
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
        <ShareItems {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

function ShareItems({ comparison, name, curves, shownRuns, localRuns }: Props) {
  const fileName = buildRunFileName(name, Date.now())
  const link = buildResultsLink(comparison, shownRuns)
  const isLinkShortEnough = link.length <= MAX_LINK_LENGTH
  const saveTensorBoardEvents = () => {
    const runs = localRuns.map(({ run, settings }) => ({
      name: nameMethod(settings),
      endedAtMs: run.endedAtMs,
      read: () => loadMetrics(run),
    }))
    saveTensorBoard(fileName, runs).catch((error: unknown) =>
      addToLog('error', getErrorMessage(error)),
    )
  }
  return (
    <>
      {!isLinkShortEnough && <Menu.Label>{words.tooLong}</Menu.Label>}
      {isLinkShortEnough && link.length > MAX_CHAT_LINK_LENGTH && (
        <Menu.Label>{words.longForChats}</Menu.Label>
      )}
      <CopyButton value={isLinkShortEnough ? link : buildComparisonLink({ text: comparison.text })}>
        {({ copied, copy }) => (
          <Menu.Item closeMenuOnClick={false} onClick={copy}>
            {copied ? words.copied : isLinkShortEnough ? words.copyLink : words.copySettings}
          </Menu.Item>
        )}
      </CopyButton>
      <Menu.Item
        disabled={shownRuns.length === 0}
        onClick={() =>
          downloadFile(`${fileName}.html`, new Blob([buildSharePage(name, curves, link)]))
        }
      >
        {words.savePage}
      </Menu.Item>
      <Menu.Item onClick={() => downloadFile(`${fileName}.yaml`, new Blob([comparison.text]))}>
        {words.saveFile}
      </Menu.Item>
      <Menu.Item disabled={localRuns.length === 0} onClick={saveTensorBoardEvents}>
        {exportTexts.tensorBoard}
      </Menu.Item>
    </>
  )
}

/** Builds a single HTML file without scripts, with a link back to the lab. */
function buildSharePage(name: string, curves: readonly SweepCurve[], link: string): string {
  const columns = listColumns(
    curves.map(({ method }) => method),
    chooseDefaultTarget(curves) / 100,
  )
  const methods = curves
    .flatMap(({ method }) => (method.runs.length > 0 ? method : []))
    .slice(0, MAX_DRAWN_CURVES)
  const figures = (['steps', 'megabytes'] as const)
    .map((axis) => buildMethodFigure(methods, axis))
    .filter((methodFigure) => methodFigure.figure.lines.some(({ points }) => points.length > 0))
    .map((methodFigure) =>
      renderFigure(
        methodFigure.figure.title,
        renderSvg(drawFigure(methodFigure.figure, 400)),
        methodFigure.caption,
      ),
    )
  const sentences = [
    words.reported,
    describeSharedConfig(curves),
    describeWinner(curves),
    warnOfUnequalConditions(curves),
  ]
  const htmlParts = [
    ...sentences.map((text) => `<p>${escapeText(text ?? '')}</p>`),
    `<p><a href="${escapeText(link)}">${words.runAgain}</a></p>`,
    `<div class="charts">${figures.join('')}</div>`,
    renderTextTable(
      [METHOD_TITLE, ...columns.map(({ title }) => title)],
      curves.map(({ method }) => [method.name, ...columns.map(({ format }) => format(method))]),
    ),
  ]
  return renderPage(name, htmlParts.join('\n'))
}
