// @module-tag long

import { zipSync } from 'fflate'
import { expect, it } from 'vitest'
import { getStoredImageShape, resizeStoredImage } from '../../images/own-images.ts'
import { readImageFile } from './decode-images.ts'
import { highResolutionByImage } from './embeddings.ts'
import { matchFolderClasses } from './folder-classes.ts'
import { expandZipFiles, readDroppedImages } from './image-files.ts'
import { captureImage } from './own-images.ts'
import { captureModelImage } from './shrink.ts'

it('stores large images in the larger size, from which the smaller one can be derived', async () => {
  const pictureOf = async (side: number) => {
    const canvas = new OffscreenCanvas(side, side)
    const context = canvas.getContext('2d')
    for (let i = 0; context && i < 40; i++) {
      context.fillStyle = `hsl(${i * 47} 70% 50%)`
      context.fillRect((i * 29) % side, (i * 17) % side, side / 5, side / 7)
    }
    return canvas.convertToBlob()
  }
  const large = await pictureOf(256)
  const kept = await readImageFile(large, captureImage)
  expect(
    [kept, highResolutionByImage.get(kept) ?? kept].map((bytes) => getStoredImageShape(bytes)[0]),
  ).toEqual([64, 98])
  const small = await readImageFile(large, (...source) => captureModelImage(...source, [32, 32, 3]))
  expect(resizeStoredImage(kept, 32)).toEqual(small)
  expect(getStoredImageShape(await readImageFile(await pictureOf(30), captureImage))).toEqual([
    32, 32, 3,
  ])
})

it('reads truncated JPEG files as far as they go', async () => {
  const canvas = new OffscreenCanvas(90, 60)
  const context = canvas.getContext('2d')
  for (let i = 0; context && i < 5_400; i++) {
    context.fillStyle = `hsl(${(i * i) % 360} 80% 40%)`
    context.fillRect(i % 90, Math.floor(i / 90), 1, 1)
  }
  const jpeg = await canvas.convertToBlob({ type: 'image/jpeg' })
  const part = (name: string, end: number) => new File([jpeg.slice(0, end)], name)
  const files = [
    part('whole.jpg', jpeg.size),
    part('without end.jpg', -2),
    part('a third.jpg', jpeg.size / 3),
    part('nothing.jpg', 2),
  ]
  const { pictures, leftOut, truncatedFiles } = await readDroppedImages(files)
  expect(pictures.map(({ path }) => path)).toEqual(['whole.jpg', 'without end.jpg'])
  expect(truncatedFiles).toEqual(['without end.jpg'])
  expect(leftOut).toEqual([
    { file: 'a third.jpg', reason: 'cut off' },
    { file: 'nothing.jpg', reason: 'no image' },
  ])
})

it('reads a ZIP file like the folder in it', async () => {
  const canvas = new OffscreenCanvas(40, 40)
  const context = canvas.getContext('2d')
  if (context) context.fillStyle = 'red'
  context?.fillRect(0, 0, 40, 40)
  const picture = new Uint8Array(await (await canvas.convertToBlob()).arrayBuffer())
  const zip = zipSync({
    'pets/cat/1.png': picture,
    'pets/dog/1.png': picture,
    'pets/dog/2.png': picture,
    'pets/dog/notes.txt': picture.slice(9),
  })
  const files = await expandZipFiles([new File([new Uint8Array(zip)], 'pets.zip')])
  const found = await matchFolderClasses([], await readDroppedImages(files))
  if (typeof found === 'string') throw new Error(found)
  expect(found.classes.map(({ name, pictures }) => [name, pictures.length])).toEqual([
    ['cat', 1],
    ['dog', 2],
  ])
  expect([...found.classes[0].pictures[0].slice(0, 3)]).toEqual([255, 0, 0])
  expect(found.leftOut).toEqual([{ file: 'pets/dog/notes.txt', reason: 'no image' }])
  await expect(expandZipFiles([new File(['hello'], 'pets.zip')])).rejects.toThrow(
    /^pets\.zip: no ZIP file/,
  )
  await expect(
    expandZipFiles([new File([Uint8Array.of(0x1f, 0x8b)], 'pets.tar.gz')]),
  ).rejects.toThrow(/packed as gzip\. Unpack it first/)
})
