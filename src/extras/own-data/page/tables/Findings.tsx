import { Group, Progress, Stack } from '@mantine/core'
import { useEffect, useRef } from 'react'
import { formatCount, formatPercent } from '../../../../app/api/base.ts'
import { showScreen, useLab } from '../../../../app/api/lab.ts'
import {
  findLatestResult,
  formatRunEpsilon,
  listSecondaryMetrics,
} from '../../../../app/api/records.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { listClassNotes } from '../../../../cluster/index.ts'
import { isRegressionLayout, resolveInputFormat } from '../../../../engine/index.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import { useLearned } from './learning.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.findings

const MAX_COLUMNS_SHOWN = 6

/** How good the model is alone and together, and which columns it relies on. */
export function Findings() {
  const { trained, findings } = useLearned()
  const top = useRef<HTMLDivElement>(null)
  const known = findings === 'under way' ? null : findings
  const result = known ?? trained
  const shown = useRef(result)
  // Narrow screens have the result below the button that was pressed.
  useEffect(() => {
    if (result !== shown.current && !document.activeElement?.matches('input[type=text]'))
      top.current?.scrollIntoView({ block: 'start' })
    shown.current = result
  }, [result])
  if (!trained) return <Card title={words.title} empty={words.empty} />
  const isNumber = isRegressionLayout(trained.layout)
  return (
    <Stack ref={top} gap={12} className="table-findings">
      {findings && (
        <Card title={known?.all.alone === null ? words.titleAlone : words.title} gap={8}>
          <p className="table-verdict" role="status">
            {known
              ? words.verdict(
                  known.all,
                  trained.layout.label.name,
                  isNumber,
                  known.owners.length === 1,
                )
              : words.comparing}
          </p>
          {known && <p className="dim">{words.basis(known.all, isNumber)}</p>}
          {known && known.owners.length > 1 && <Owners owners={known.owners} isNumber={isNumber} />}
          <Metrics />
          <button type="button" className="plain more" onClick={() => showScreen('dashboard')}>
            {words.toDashboard}
          </button>
        </Card>
      )}
      {known && (
        <Card title={words.columns} help={words.columnsHelp} gap={6}>
          <Shares
            shares={known.columns.slice(0, MAX_COLUMNS_SHOWN)}
            whole={known.columns[0].share || 1}
          />
        </Card>
      )}
    </Stack>
  )
}

/** The dashboard has the recall of more classes. */
const MAX_RECALLS = 10

/** What all workers have measured together at the end of the run. */
function Metrics() {
  const config = useLab(({ run }) =>
    run?.phase === 'finished' && run.config.table ? run.config : null,
  )
  const metrics = useLab((state) => state.metrics)
  useLab((state) => state.metricsVersion)
  const isSimulated = useLab(({ run }) => Boolean(run?.simulation))
  const result = config && findLatestResult(metrics)
  if (!result) return null
  const { classNames } = resolveInputFormat(config)
  const recalls = classNames.length > MAX_RECALLS ? [] : (result.classification?.recall ?? [])
  const r2 = result.regression?.r2.averaged ?? null
  const epsilon = formatRunEpsilon(config, isSimulated, metrics)
  const facts = [
    ...(r2 === null ? [] : [['R²', formatPercent(r2)]]),
    ...listSecondaryMetrics(result),
    ...recalls.flatMap((recall, label) =>
      recall === null ? [] : [[words.recall(classNames[label]), formatPercent(recall)]],
    ),
    ...(epsilon === null ? [] : [[words.epsilon, epsilon]]),
  ]
  if (facts.length === 0) return null
  return (
    <>
      <h3>{words.ofAll}</h3>
      <ul className="rows" aria-label={words.ofAll}>
        {facts.map(([name, value]) => (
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

function Owners({ owners, isNumber }: { owners: TableFindings['owners']; isNumber: boolean }) {
  return (
    <div className="figures">
      <table>
        <thead>
          <tr>
            {Object.values(words.heads).map((head) => (
              <th key={head} scope="col">
                {head}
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
              <td>{words.score(alone ?? Number.NaN, isNumber)}</td>
              <td>{words.score(together, isNumber)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

/** Names with a bar each. @param whole the share that fills a bar */
export function Shares({
  shares,
  whole = 1,
}: {
  shares: readonly { name: string; share: number }[]
  whole?: number
}) {
  return (
    <Stack component="ul" className="table-shares" gap={5}>
      {shares.map(({ name, share }) => (
        <li key={name}>
          <bdi className="cut">{name}</bdi>
          <Progress value={(100 * share) / whole} color="var(--accent)" aria-hidden="true" />
          <span className="number">{words.share(share)}</span>
        </li>
      ))}
    </Stack>
  )
}
