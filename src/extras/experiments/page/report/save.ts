import { downloadFile } from '../../../../app/api/base.ts'
import { loadChartDrawing } from '../../../../app/api/charts.ts'
import { buildChartsAsShown, toStableFileName } from '../../../../app/api/dashboard.ts'
import type { Exportable } from '../../../../app/api/lab.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { getAlgorithmTitle } from '../../../../app/api/records.ts'
import { buildRunNotebook } from '../../figures/notebook.ts'
import { renderRunReport } from './report.ts'
export function saveNotebook({ run, metrics }: Exportable, name: string): void {
  const parametersSha256 =
    metrics.listWorkers().find(({ finished }) => finished)?.finished?.parametersSha256 ?? null
  const notebook = buildRunNotebook(
    { ...run, method: getAlgorithmTitle(run.config.algorithm), parametersSha256 },
    { title: run.name, start: useLab.getState().signaling.command },
  )
  downloadFile(`${name}.ipynb`, new Blob([notebook], { type: 'application/x-ipynb+json' }))
}

export async function saveReport(exported: Exportable): Promise<void> {
  const { run, metrics } = exported
  const { renderChartsToSvg } = await loadChartDrawing()
  const charts = buildChartsAsShown(exported).map((picture) => ({
    title: picture.title,
    svg: renderChartsToSvg([picture]).svg,
  }))
  downloadFile(
    `${toStableFileName(run)}.html`,
    new Blob([renderRunReport(run, metrics, charts)], { type: 'text/html' }),
  )
}
