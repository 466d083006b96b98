import { Button, Group, Progress, Stack } from '@mantine/core'
import { useEffect } from 'react'
import {
  backbone,
  isPublishedDatasetName,
  listPublishedFiles,
  publishedDatasets,
  usesBackbone,
} from '../../../engine/index.ts'
import { resolveDraftConfig } from '../../../library/index.ts'
import { requestDataset } from '../../lab/run/data-sets.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'

/**
 * Shows the progress of data sets that are being prepared, and reports those that the next run
 * needs but that are unavailable. Choosing an on-demand data set starts its download.
 */
export function Datasets() {
  const datasets = useLab((state) => state.datasets)
  const chosenDataset = useLab((state) => resolveDraftConfig(state.draft).dataset)
  const needsBackbone = useLab((state) => usesBackbone(resolveDraftConfig(state.draft)))
  const isOnDemand = datasets[chosenDataset]?.state === 'on-demand'
  useEffect(() => {
    if (isOnDemand) void requestDataset(chosenDataset)
  }, [isOnDemand, chosenDataset])
  const isNeeded = (name: string) =>
    name === chosenDataset || (needsBackbone && name === backbone.folder)
  const shownDatasets = Object.entries(datasets).filter(
    ([name, { state }]) => state === 'preparing' || (state === 'unavailable' && isNeeded(name)),
  )
  return (
    <div aria-live="polite">
      {shownDatasets.map(([name, { title, state, fraction, message, canRequest }]) => (
        <Stack key={name} gap={3} mt={8} className="small">
          <Group justify="space-between">
            <strong>{title}</strong>
            <span className="number">
              {state === 'preparing' ? `${Math.round(fraction * 100)} %` : runTexts.datasetMissing}
            </span>
          </Group>
          {state === 'preparing' && (
            <Progress size="sm" value={fraction * 100} aria-label={`Preparing ${title}`} />
          )}
          {message && <p className="dim">{message}</p>}
          {state === 'unavailable' && isPublishedDatasetName(name) && (
            <p className="dim">{runTexts.drop(listPublishedFiles(publishedDatasets[name]))}</p>
          )}
          {state === 'unavailable' && canRequest && (
            <Button size="compact-sm" variant="default" onClick={() => void requestDataset(name)}>
              {runTexts.tryAgain}
            </Button>
          )}
        </Stack>
      ))}
    </div>
  )
}
