import { Button, Group, Stack } from '@mantine/core'
import { useEffect, useState } from 'react'
import { logErrors, SavedItems, splitImages, useItemList } from '../../../../app/api/lab.ts'
import type { EarlierExamples, ItemRecord } from '../../../../app/api/records.ts'
import { Card, Picture } from '../../../../app/api/widgets.ts'

const words = {
  title: 'Your pictures and texts from earlier runs',
  explanation: 'These were stored with your runs. They stay in this browser until you delete them.',
  delete: 'Delete them all',
}

const items = new SavedItems<EarlierExamples>('run-examples')

/** Shows the examples that were moved out of kept runs, if there are any. */
export function EarlierExamplesCard() {
  const runs = useItemList(items)
  if (runs.length === 0) return null
  const deleteAll = async () => {
    for (const { key } of runs) await items.moveToTrash(key)
  }
  return (
    <Card title={words.title} className="earlier-examples" gap={8}>
      <Group justify="space-between">
        <p className="dim">{words.explanation}</p>
        <Button onClick={() => logErrors(deleteAll)}>{words.delete}</Button>
      </Group>
      <Stack gap={8} mah={90} style={{ overflow: 'auto' }} tabIndex={0}>
        {runs.map((run) => (
          <ExamplesOfRun key={run.key} run={run} />
        ))}
      </Stack>
    </Card>
  )
}

function ExamplesOfRun({ run }: { run: ItemRecord }) {
  const [examples, setExamples] = useState<EarlierExamples>()
  useEffect(() => items.watch(run.key, setExamples), [run.key])
  if (!examples) return null
  const { imageShape, classNames, imageSets, texts } = examples
  const images = imageSets.flatMap((imageSet, setIndex) =>
    splitImages(imageSet).map((image) => ({ ...image, key: `${setIndex} ${image.key}` })),
  )
  return (
    <div>
      <h3>{run.name}</h3>
      <Group gap={4}>
        {images.map(({ key, bytes, label }) => (
          <Picture key={key} bytes={bytes} shape={imageShape} label={classNames[label]} />
        ))}
      </Group>
      {[...new Set(texts)].map((text) => (
        <p key={text}>{text}</p>
      ))}
    </div>
  )
}
