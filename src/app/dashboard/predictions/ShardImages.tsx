import { Group, Stack } from '@mantine/core'
import type { Examples, ImageShape } from '../../../engine/index.ts'
import { formatCount } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import { Picture } from '../../base/widgets/Picture.tsx'
import { splitImages } from '../../lab/predictions/insight-store.ts'
import { predictionTexts as texts } from './texts.ts'

interface Props {
  images: Examples
  shape: ImageShape
  classes: string[]
  /** the worker's name */
  name: string
  /** number of images of each class that the worker has */
  shard: number[] | undefined
}

/** A few of the images that a worker trains on. */
export function ShardImages({ images, shape, classes, name, shard }: Props) {
  const shardSize = shard?.reduce((sum, count) => sum + count, 0)
  return (
    <Card
      title={texts.shardTitle(name)}
      unit={
        shardSize === undefined
          ? undefined
          : texts.shardUnit(images.labels.length, formatCount(shardSize))
      }
      help={texts.shardHelp}
    >
      <Group component="ul" gap={8} mt={6} fz={11}>
        {splitImages(images).map(({ key, bytes, label }) => (
          <Stack component="li" key={key} gap={0} w={52} align="center">
            <Picture bytes={bytes} shape={shape} label={texts.imageLabel(classes[label])} />
            <ClassName name={classes[label]} />
          </Stack>
        ))}
      </Group>
    </Card>
  )
}
