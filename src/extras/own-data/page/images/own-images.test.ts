import { afterEach, expect, test } from 'vitest'
import { useLab } from '../../../../app/api/lab.ts'
import { formatParentSetting, toModelWithProvenance } from '../../../../cluster/index.ts'
import { freshDevices } from '../../../../cluster/terms/terms.fixture.ts'
import { parseRunConfig } from '../../../../engine/index.ts'
import { splitExamples } from '../../pipeline/split.ts'
import { buildSimulatedShards, offerTabExamples, prepareOwnDataLaunch } from '../own-examples.ts'
import { noteTrainedModel } from './learned-images.ts'
import {
  addNewImages,
  addOwnImages,
  givenTestImages,
  replaceOwnImages,
  useOwnImages,
} from './own-images.ts'

const IMAGE_BYTES = 32 * 32 * 3
const createImage = (shade: number) => new Uint8Array(IMAGE_BYTES).fill(shade)
const { room } = useLab.getState()
const { enterAll } = freshDevices()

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
  expect(addNewImages('a', [createImage(1), createImage(2)])).toEqual([createImage(2)])
  expect(addNewImages('b', [createImage(1)])).toHaveLength(1)
})

/** Adds images of these shades, lets a tab's run begin and end, and returns what it has used. */
function teach(shades: number[], model: number, parent?: number) {
  const classNames = ['a', 'b']
  useLab.setState({ room: { ...room, classes: classNames.map((name) => ({ key: name, name })) } })
  for (const shade of shades) addOwnImages(classNames[shade % 2], [createImage(shade)])
  const config = parseRunConfig({
    dataset: 'own',
    classNames,
    seed: model,
    ...(parent && { parent: formatParentSetting({ weights: Float32Array.of(parent) }) }),
  })
  const { shard, test } = splitExamples(offerTabExamples(config, 1), config, 1)
  noteTrainedModel(
    Float32Array.of(model),
    useOwnImages.getState().pictures.map(({ bytes }) => bytes),
  )
  const listShades = ({ images, labels }) => [...labels.keys()].map((i) => images[i * IMAGE_BYTES])
  return { trained: listShades(shard), tested: listShades(test) }
}
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i)

test('a continued model is never tested on what it or its parents have learned', () => {
  const first = teach(range(0, 40), 1)
  // A run from scratch in between has another split.
  expect(teach(range(40, 60), 2).tested.some((shade) => first.trained.includes(shade))).toBe(true)
  const second = teach(range(60, 100), 3, 1)
  const third = teach(range(100, 140), 4, 3)
  const learned = [...first.trained, ...second.trained, ...third.trained]
  expect(third.tested.filter((shade) => learned.includes(shade))).toEqual([])
  expect(third.tested).toEqual(expect.arrayContaining([...first.tested, ...second.tested]))
  expect(third.tested.length).toBeGreaterThan(second.tested.length)
})

test('a model that has learned from all images asks for new ones', () => {
  const { trained } = teach(range(0, 40), 1)
  replaceOwnImages(
    useOwnImages.getState().pictures.filter(({ bytes }) => trained.includes(bytes[0])),
  )
  expect(() => teach([], 2, 1)).toThrow(`has learned from all ${trained.length}; add some new ones`)
})

test('a model from another browser is tested on no image that it has learned, or is refused', () => {
  const { trained } = teach(range(0, 40), 1)
  const settings = { dataset: 'own', classNames: ['a', 'b'] } as const
  const model = toModelWithProvenance(parseRunConfig({ ...settings, seed: 1 }), Float32Array.of(1))
  const continueFrom = (parent: typeof model) => {
    // These copies are other objects, of which this browser remembers nothing.
    replaceOwnImages([])
    for (const shade of range(0, 41).reverse()) addOwnImages('ab'[shade % 2], [createImage(shade)])
    const config = parseRunConfig({ ...settings, seed: 2, parent: formatParentSetting(parent) })
    const { images, labels } = splitExamples(offerTabExamples(config, 0), config, 0).test
    return [...labels.keys()].map((i) => images[i * IMAGE_BYTES])
  }
  expect(continueFrom(model)).not.toEqual([])
  expect(continueFrom(model).filter((shade) => trained.includes(shade))).toEqual([])
  expect(() => continueFrom({ ...model, provenance: { dataset: 'own' } })).toThrow(
    'Give a test set',
  )
})

test('a model that had a given test set claims no split by content', async () => {
  const classNames = ['a', 'b']
  useLab.setState({ room: { ...room, classes: classNames.map((name) => ({ key: name, name })) } })
  const images = range(0, 60).map(createImage)
  for (const [i, image] of images.entries()) addOwnImages(classNames[i % 2], [image])
  const [tab] = await enterAll(['ada'])
  async function trainAndReadSplit() {
    const config = { dataset: 'own', classNames, workers: 2, partition: 'iid' }
    const launch = await prepareOwnDataLaunch({ config, simulated: true, kind: 'new' }, tab)
    const model = toModelWithProvenance(parseRunConfig(launch.config), Float32Array.of(1))
    return model.provenance.contentSplit
  }
  expect(await trainAndReadSplit()).toMatchObject({ seed: 42 })
  for (const image of images.slice(0, 6)) givenTestImages.add(image)
  expect(await trainAndReadSplit()).toBeUndefined()
})
