import { Group, Stack } from '@mantine/core'
import type { Examples, ImageShape } from '../../../engine/index.ts'
import { formatCount } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import { Picture } from '../../base/widgets/Picture.tsx'
import { splitImages } from '../../lab/predictions/insight-store.ts'
import { predictionTexts as words } from './texts.ts'

interface Props {
  pictures: Examples
  shape: ImageShape
  classes: string[]
  name: string
  /** number of images of each class that the worker has */
  shard: number[] | undefined
}

/** A few of the images that a worker trains on. */
export function OwnPictures({ pictures, shape, classes, name, shard }: Props) {
  const total = shard?.reduce((sum, count) => sum + count, 0)
  return (
    <Card
      title={words.own(name)}
      unit={
        total === undefined ? undefined : words.ownUnit(pictures.labels.length, formatCount(total))
      }
      help={words.ownHelp}
    >
      <Group component="ul" gap={8} mt={6} fz={11}>
        {splitImages(pictures).map(({ key, bytes, label }) => (
          <Stack component="li" key={key} gap={0} w={52} align="center">
            <Picture bytes={bytes} shape={shape} label={words.picture(classes[label])} />
            <ClassName name={classes[label]} />
          </Stack>
        ))}
      </Group>
    </Card>
  )
}
