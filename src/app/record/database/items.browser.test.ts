import { expect, test, vi } from 'vitest'
import { getItem, listItems, putItem, removeItem, setItemDeleted, watchQuery } from './items.ts'

test('an item is listed by its kind, and comes back whole from the trash', async () => {
  const id = ['lesson', 'first']
  const value = { title: 'Label skew', bytes: new Uint8Array(1000).fill(7) }
  const seenNames = vi.fn()
  const stop = watchQuery(
    async () => (await listItems('lesson')).map(({ name }) => name),
    seenNames,
  )
  await putItem(id, 'Older', value, 1)
  await putItem(['lesson', 'second'], 'Newer', {}, 2)
  await putItem(['answers', 'first'], 'Of another kind', {})
  await vi.waitFor(() => expect(seenNames).toHaveBeenLastCalledWith(['Newer', 'Older']))

  await setItemDeleted(id, true)
  expect(await getItem(id)).toBeUndefined()
  await vi.waitFor(() => expect(seenNames).toHaveBeenLastCalledWith(['Newer']))
  await setItemDeleted(id, false)
  expect(await getItem(id)).toEqual(value)

  for (const item of [id, ['lesson', 'second'], ['answers', 'first']]) await removeItem(item)
  expect(await getItem(id)).toBeUndefined()
  stop()
})
