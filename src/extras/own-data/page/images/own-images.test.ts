import { afterEach, expect, test } from 'vitest'
import { useLab } from '../../../../app/api/lab.ts'
import { parseRunConfig } from '../../../../engine/index.ts'
import { buildSimulatedShards } from '../own-examples.ts'
import { addOwnImages, givenTestImages, listNewImages, replaceOwnImages } from './own-images.ts'

const IMAGE_BYTES = 32 * 32 * 3
const createImage = (shade: number) => new Uint8Array(IMAGE_BYTES).fill(shade)
const { room } = useLab.getState()

afterEach(() => {
  replaceOwnImages([])
  useLab.setState({ room })
})

test('simulated workers test on the given test images, and train on none of them', () => {
  const classNames = ['a', 'b']
  useLab.setState({ room: { ...room, classes: classNames.map((name) => ({ key: name, name })) } })
  const testShades = [0, 1, 2, 3, 4, 5]
  for (let shade = 0; shade < 60; shade++) {
    const image = createImage(shade)
    if (testShades.includes(shade)) givenTestImages.add(image)
    addOwnImages(classNames[shade % 2], [image])
  }
  const config = parseRunConfig({ dataset: 'own', classNames, workers: 2, partition: 'iid' })
  const testedShades = buildSimulatedShards(config).flatMap(({ images, isTest }) =>
    [...isTest.keys()].filter((i) => isTest[i]).map((i) => images[i * IMAGE_BYTES]),
  )
  expect(testedShades.sort()).toEqual(testShades)
})

test('an image is new unless its class has it already', () => {
  addOwnImages('a', [createImage(1)])
  expect(listNewImages('a', [createImage(1), createImage(2)])).toEqual([createImage(2)])
  expect(listNewImages('b', [createImage(1)])).toHaveLength(1)
})
