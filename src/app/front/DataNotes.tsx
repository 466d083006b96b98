/*
 * Shows on the start page how far the downloads of CIFAR-10 and the pretrained backbone are, or why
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

const { archive } = cifarFormats.cifar10

export function DataNotes({ job }: { job: MainJobState }) {
  const cifarStatus = useLab(({ datasets }) => datasets.cifar10)
  const { backboneStatus, canHaveCifar } = job
  const isOnCifar = job.choice.dataset === 'cifar10'
  const canSwitchDataset = isOnCifar ? cifarStatus?.state === 'preparing' : canHaveCifar
  return (
    <div className="data-notes">
      {cifarStatus?.state === 'preparing' && <DownloadProgress status={cifarStatus} />}
      {canSwitchDataset && (
        <Button
          size="compact-sm"
          variant="default"
          onClick={() => job.choose({ dataset: isOnCifar ? 'shapes10' : 'cifar10' })}
        >
          {isOnCifar ? texts.withoutWaiting : texts.backToCifar}
        </Button>
      )}
      {!canHaveCifar && (
        <div>
          <Group gap="4px 12px">
            {job.hasCifarFailed ? (
              <strong role="alert">{texts.didNotArrive}</strong>
            ) : (
              <p>{texts.noCifar}</p>
            )}
            {cifarStatus?.canRequest && <RetryButton name="cifar10" />}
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
