/*
 * Shows on the start page how far the downloads of CIFAR and the pretrained backbone are, or why
 * they are missing and what the user can do. The `job` is the run that the start page offers.
 */

import { Button, Group, Progress } from '@mantine/core'
import { backbone, cifarFormats } from '../../engine/index.ts'
import type { DatasetStatus } from '../../library/index.ts'
import { requestDataset } from '../lab/run/data-sets.ts'
import { runTexts } from '../lab/run/texts.ts'
import { useLab } from '../lab/store.ts'
import { mainJobTexts as texts } from './texts.ts'
import type { MainJobState } from './use-main-job.ts'

export function DataNotes({ job }: { job: MainJobState }) {
  const { backboneStatus, canHaveCifar, cifarName, wantsCifar } = job
  const cifarStatus = useLab(({ datasets }) => datasets[cifarName])
  const { archive, title } = cifarFormats[cifarName]
  return (
    <div className="data-notes">
      {cifarStatus?.state === 'preparing' && <DownloadProgress status={cifarStatus} />}
      {wantsCifar && cifarStatus?.state === 'preparing' && (
        <Button
          size="compact-sm"
          variant="default"
          onClick={() => job.choose({ dataset: 'shapes10' })}
        >
          {texts.withoutWaiting}
        </Button>
      )}
      {!canHaveCifar && (
        <div>
          <Group gap="4px 12px">
            {job.hasCifarFailed ? (
              <strong role="alert">{texts.didNotArrive(title)}</strong>
            ) : (
              <p>{texts.noCifar(title)}</p>
            )}
            {cifarStatus?.canRequest && <RetryButton name={cifarName} />}
          </Group>
          <details className="dim">
            <summary>{texts.bringCopy}</summary>
            {cifarStatus?.state === 'unavailable' && <p>{cifarStatus.message}</p>}
            <p>
              Download <a href={archive.url}>{archive.fileName}</a> {texts.dropCopy}
            </p>
          </details>
        </div>
      )}
      {backboneStatus?.state === 'preparing' && <DownloadProgress status={backboneStatus} />}
      {backboneStatus?.state === 'unavailable' && (
        <p className="problem" role="alert">
          {texts.noBackbone(backboneStatus.message)}{' '}
          {backboneStatus.canRequest && <RetryButton name={backbone.folder} />}
        </p>
      )}
    </div>
  )
}

function DownloadProgress({ status: { title, fraction, message } }: { status: DatasetStatus }) {
  return (
    <div>
      <p>{texts.preparing(title, fraction)}</p>
      <Progress size="sm" value={100 * fraction} aria-label={title} />
      <p className="dim small">{message}</p>
    </div>
  )
}

function RetryButton({ name: datasetName }: { name: string }) {
  return (
    <Button size="compact-sm" variant="default" onClick={() => void requestDataset(datasetName)}>
      {runTexts.tryAgain}
    </Button>
  )
}
