/*
 * The results on the screen "Learn from a table": the score of the model that was trained together,
 * compared with models trained on each table alone, and the importance of the columns. The findings
 * have the scores for each of the tables' `owners`, and for `all` of them pooled.
 */

import { Group, Progress, Stack } from '@mantine/core'
import { useEffect, useRef } from 'react'
import { formatCount, formatPercent } from '../../../../app/api/base.ts'
import { getShownOutcome, showScreen, useLab } from '../../../../app/api/lab.ts'
import {
  findLatestResult,
  formatRunEpsilon,
  listSecondaryMetrics,
} from '../../../../app/api/records.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { listClassNotes } from '../../../../cluster/index.ts'
import { isRegressionLayout, resolveInputFormat } from '../../../../engine/index.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import { useTableResults } from './learning.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.findings

const MAX_COLUMNS_SHOWN = 6

export function Findings() {
  const { trained: trainedModel, findings } = useTableResults()
  const container = useRef<HTMLDivElement>(null)
  const readyFindings = findings === 'under way' ? null : findings
  const result = readyFindings ?? trainedModel
  const shownResult = useRef(result)
  // A new result is scrolled into view, because narrow screens show it below the button that was
  // pressed.
  useEffect(() => {
    if (result !== shownResult.current && !document.activeElement?.matches('input[type=text]'))
      container.current?.scrollIntoView({ block: 'start' })
    shownResult.current = result
  }, [result])
  if (!trainedModel) return <Card title={words.title} empty={words.empty} />
  const isRegression = isRegressionLayout(trainedModel.layout)
  return (
    <Stack ref={container} gap={12} className="table-findings">
      {findings && (
        <Card title={readyFindings?.all.alone === null ? words.titleAlone : words.title} gap={8}>
          <p className="table-verdict" role="status">
            {readyFindings
              ? words.verdict(
                  readyFindings.all,
                  trainedModel.layout.label.name,
                  isRegression,
                  readyFindings.owners.length === 1,
                )
              : words.comparing}
          </p>
          {readyFindings && (
            <p className="dim">{words.testDetails(readyFindings.all, isRegression)}</p>
          )}
          {readyFindings && readyFindings.owners.length > 1 && (
            <OwnerScoreTable owners={readyFindings.owners} isRegression={isRegression} />
          )}
          <Metrics />
          <button type="button" className="plain more" onClick={() => showScreen('dashboard')}>
            {words.toDashboard}
          </button>
        </Card>
      )}
      {readyFindings && (
        <Card title={words.columns} help={words.columnsHelp} gap={6}>
          <ShareBars
            shares={readyFindings.columns.slice(0, MAX_COLUMNS_SHOWN)}
            fullBarShare={readyFindings.columns[0].share || 1}
          />
        </Card>
      )}
    </Stack>
  )
}

/** With more classes, the recalls are shown only on the dashboard. */
const MAX_RECALLS = 10

/** The metrics over the test rows of all workers, at the end of the run. */
function Metrics() {
  const runId = useTableResults((state) => state.runId)
  const config = useLab((state) =>
    getShownOutcome(state) === 'finished' && state.run?.id === runId ? state.run?.config : null,
  )
  const metrics = useLab((state) => state.metrics)
  // The metrics are changed in place, so their version triggers the rendering.
  useLab((state) => state.metricsVersion)
  const isSimulated = useLab(({ run }) => Boolean(run?.simulation))
  const result = config && findLatestResult(metrics, config)
  if (!result) return null
  const { classNames } = resolveInputFormat(config)
  const recalls = classNames.length > MAX_RECALLS ? [] : (result.classification?.recall ?? [])
  const r2 = result.regression?.r2.averaged ?? null
  const epsilon = formatRunEpsilon(config, isSimulated, metrics)
  const metricRows = [
    ...(r2 === null ? [] : [['R²', formatPercent(r2)]]),
    ...listSecondaryMetrics(result),
    ...recalls.flatMap((recall, label) =>
      recall === null ? [] : [[words.recall(classNames[label]), formatPercent(recall)]],
    ),
    ...(epsilon === null ? [] : [[words.epsilon, epsilon]]),
  ]
  if (metricRows.length === 0) return null
  const title =
    result.tested?.averagedTestedBy === undefined ? words.pooledMetrics : words.ownMetrics
  return (
    <>
      <h3>{title}</h3>
      <ul className="rows" aria-label={title}>
        {metricRows.map(([name, value]) => (
          <Group component="li" key={name} justify="space-between" wrap="nowrap">
            <span className="cut">{name}</span> <span className="number">{value}</span>
          </Group>
        ))}
      </ul>
      {listClassNotes(result.classification, config).map((note) => (
        <p key={note} className="note warn">
          {note}
        </p>
      ))}
    </>
  )
}

function OwnerScoreTable({
  owners,
  isRegression,
}: {
  owners: TableFindings['owners']
  isRegression: boolean
}) {
  return (
    <div className="figures">
      <table>
        <thead>
          <tr>
            {Object.values(words.columnHeaders).map((header) => (
              <th key={header} scope="col">
                {header}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {owners.map(({ name, rows, alone, together }) => (
            <tr key={name}>
              <th scope="row">
                <bdi>{name}</bdi>
              </th>
              <td>{formatCount(rows)}</td>
              <td>{words.score(alone ?? Number.NaN, isRegression)}</td>
              <td>{words.score(together, isRegression)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/**
 * A list of names with a bar each.
 * @param fullBarShare the share that fills a bar
 */
export function ShareBars({
  shares,
  fullBarShare = 1,
}: {
  shares: readonly { name: string; share: number }[]
  fullBarShare?: number
}) {
  return (
    <Stack component="ul" className="table-shares" gap={5}>
      {shares.map(({ name, share }) => (
        <li key={name}>
          <bdi className="cut">{name}</bdi>
          <Progress value={(100 * share) / fullBarShare} color="var(--accent)" aria-hidden="true" />
          <span className="number">{words.share(share)}</span>
        </li>
      ))}
    </Stack>
  )
}
