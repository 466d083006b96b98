import { Button, Group } from '@mantine/core'
import { DownloadIcon } from 'lucide-react'
import { useLab, useTrainedModel } from '../../../app/api/lab.ts'
import { getDataNouns, type TrainedModel } from '../../../engine/index.ts'

const hints = {
  images: 'Saves the model as a page. Open it, and it says what is in an image, also offline.',
  table: 'Saves the model as a page with a form for a new row, which also works offline.',
}

/** A button that saves the model of the finished run as a standalone page. */
export function SaveModelPageButton() {
  const run = useLab((state) => state.run)
  const model = useTrainedModel(run)
  if (!model) return null
  return (
    <Group gap="6px 12px">
      <Button
        size="sm"
        variant="light"
        leftSection={<DownloadIcon />}
        onClick={() => void saveModelPageLazily(model.name, model.trained)}
      >
        Try it on your own {getDataNouns(run?.config.dataset).examples}
      </Button>
      <span className="dim">{model.trained.layout ? hints.table : hints.images}</span>
    </Group>
  )
}

/** Loads the code for exporting on demand, and saves the model as a standalone page. */
export const saveModelPageLazily = async (name: string, trained: TrainedModel): Promise<void> =>
  (await import('./save-page.ts')).saveModelPage(name, trained)
