import { Button, Group, Progress } from '@mantine/core'
import { backbone, cifarFormats } from '../../engine/index.ts'
import type { DatasetStatus } from '../../library/index.ts'
import { requestDataset } from '../lab/run/data-sets.ts'
import { runTexts } from '../lab/run/texts.ts'
import { useLab } from '../lab/store.ts'
import { mainJobTexts as words } from './texts.ts'
import type { MainJobState } from './use-main-job.ts'

const { archive } = cifarFormats.cifar10

/** How far CIFAR-10 and the backbone are, or why they are missing and what one can do. */
export function DataNotes({ job }: { job: MainJobState }) {
  const cifar = useLab(({ datasets }) => datasets.cifar10)
  const { backboneStatus, canHaveCifar } = job
  const isOnCifar = job.choice.dataset === 'cifar10'
  const canSwitch = isOnCifar ? cifar?.state === 'preparing' : canHaveCifar
  return (
    <div className="data-notes">
      {cifar?.state === 'preparing' && <Download status={cifar} />}
      {canSwitch && (
        <Button
          size="compact-sm"
          variant="default"
          onClick={() => job.choose({ dataset: isOnCifar ? 'shapes10' : 'cifar10' })}
        >
          {isOnCifar ? words.withoutWaiting : words.backToCifar}
        </Button>
      )}
      {!canHaveCifar && (
        <div>
          <Group gap="4px 12px">
            {job.hasCifarFailed ? (
              <strong role="alert">{words.didNotArrive}</strong>
            ) : (
              <p>{words.noCifar}</p>
            )}
            {cifar?.canRequest && <TryAgain name="cifar10" />}
          </Group>
          <details className="dim">
            <summary>{words.bringCopy}</summary>
            {cifar?.state === 'unavailable' && <p>{cifar.message}</p>}
            <p>
              Download <a href={archive.url}>{archive.fileName}</a> {words.dropCopy}
            </p>
          </details>
        </div>
      )}
      {backboneStatus?.state === 'preparing' && <Download status={backboneStatus} />}
      {backboneStatus?.state === 'unavailable' && (
        <p className="problem" role="alert">
          {words.noBackbone(backboneStatus.message)}{' '}
          {backboneStatus.canRequest && <TryAgain name={backbone.folder} />}
        </p>
      )}
    </div>
  )
}

function Download({ status: { title, fraction, message } }: { status: DatasetStatus }) {
  return (
    <div>
      <p>{words.preparing(title, fraction)}</p>
      <Progress size="sm" value={100 * fraction} aria-label={title} />
      <p className="dim small">{message}</p>
    </div>
  )
}

function TryAgain({ name }: { name: string }) {
  return (
    <Button size="compact-sm" variant="default" onClick={() => void requestDataset(name)}>
      {runTexts.tryAgain}
    </Button>
  )
}
