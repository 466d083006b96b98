import { Button, Group, Stack } from '@mantine/core'
import { useEffect, useState } from 'react'
import { loadEarlierExamples, logErrors, splitImages } from '../../../../app/api/lab.ts'
import { deleteEarlierExamples, type EarlierExamples } from '../../../../app/api/records.ts'
import { Card, Picture } from '../../../../app/api/widgets.ts'
import { logIgnored } from '../../../../engine/index.ts'

const words = {
  title: 'Your pictures and texts from earlier runs',
  explanation:
    'An earlier release kept these with your runs. They stay in this browser until you delete them.',
  delete: 'Delete them all',
}

/** Shows the examples that were moved out of kept runs, if there are any. */
export function EarlierExamplesCard() {
  const [runs, setRuns] = useState<EarlierExamples[]>([])
  useEffect(() => {
    loadEarlierExamples().then(setRuns, logIgnored('storage', 'reading earlier examples'))
  }, [])
  if (runs.length === 0) return null
  const deleteAll = async () => {
    await deleteEarlierExamples()
    setRuns([])
  }
  return (
    <Card title={words.title} className="earlier-examples" gap={8}>
      <Group justify="space-between">
        <p className="dim">{words.explanation}</p>
        <Button onClick={() => logErrors(deleteAll)}>{words.delete}</Button>
      </Group>
      <Stack gap={8} mah={90} style={{ overflow: 'auto' }} tabIndex={0}>
        {runs.map((examples) => (
          <ExamplesOfRun key={examples.runId} {...examples} />
        ))}
      </Stack>
    </Card>
  )
}

function ExamplesOfRun({ runName, imageShape, classNames, imageSets, texts }: EarlierExamples) {
  const images = imageSets.flatMap((imageSet, setIndex) =>
    splitImages(imageSet).map((image) => ({ ...image, key: `${setIndex} ${image.key}` })),
  )
  return (
    <div>
      <h3>{runName}</h3>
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
