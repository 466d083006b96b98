// @module-tag long

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { fetchBackbone } from '../../cluster/index.ts'
import { backbone, dequantizeFeature, getErrorMessage } from '../../engine/index.ts'
import { type Embed, openBackbone } from '../../extras/own-data/embeddings/embed.ts'
import { startServer } from '../server/server.ts'
import { ensureBackbone, hasBackbone, prepareBackbone } from './backbone.ts'

const root = await mkdtemp(path.join(tmpdir(), 'photo-network-'))
afterAll(() => rm(root, { recursive: true }))

// It is downloaded once for a checkout.
const packed = await ensureBackbone().catch(
  (error) =>
    void console.warn(`Tests of the pretrained backbone are skipped. ${getErrorMessage(error)}`),
)

/** Ellipses in three colors, as in photo-rows.fixture.py. */
const rings = (side: number) =>
  Uint8Array.from({ length: side * side * 3 }, (_, i) => {
    const [channel, x, y] = [i % 3, Math.floor(i / 3) % side, Math.floor(i / 3 / side)]
    return Math.floor((((x - 20) ** 2 + 2 * y * y) * (channel + 1)) / side) % 256
  })

describe.skipIf(!packed)('the published backbone', () => {
  let opening: Promise<Embed> | undefined
  const embed: Embed = async (...picture) => {
    opening ??= openBackbone(packed as Uint8Array)
    return (await opening)(...picture)
  }

  it.each([98, 32])('gives the same embedding as PyTorch, for %i pixels', async (side) => {
    const rows = JSON.parse(
      await readFile(new URL('photo-rows.fixture.json', import.meta.url), 'utf8'),
    )
    const expected: number[] = rows[side].split(' ').map(Number)
    const row = await embed(rings(side), [side, side, 3])
    expect(row).toHaveLength(expected.length)
    // Each value lies between its byte's neighbors.
    const off = expected.filter(
      (value, i) =>
        value <= dequantizeFeature(row[i] - 1) || value >= dequantizeFeature(row[i] + 1),
    )
    expect(off).toEqual([])
  })

  it('embeds a gray image like its color copy', async () => {
    const gray = rings(28).filter((_, i) => i % 3 === 0)
    const inColor = Uint8Array.from({ length: 3 * gray.length }, (_, i) => gray[Math.floor(i / 3)])
    expect(await embed(gray, [28, 28, 1])).toEqual(await embed(inColor, [28, 28, 3]))
  })

  it('is loaded from a server that offers it, and is unavailable otherwise', async () => {
    const [offering, other] = [await startServer({ offersBackbone: true }), await startServer()]
    const asked = vi.spyOn(globalThis, 'fetch')
    try {
      expect(await fetchBackbone(`${offering.url}datasets`)).toEqual(
        new Uint8Array(packed as Uint8Array),
      )
      await expect(fetchBackbone(`${other.url}datasets/`)).rejects.toThrow(
        'the server has no pretrained backbone yet. The lab was started without',
      )
      expect(asked.mock.calls.map(([url]) => new URL(String(url)).hostname)).toEqual([
        '127.0.0.1',
        '127.0.0.1',
      ])
    } finally {
      asked.mockRestore()
      await Promise.all([offering.close(), other.close()])
    }
  })
})

it('refuses a local copy with the wrong content, and does not delete it', async () => {
  const from = path.join(root, 'model.safetensors')
  await expect(prepareBackbone({ root, from })).rejects.toThrow(
    `${from} is not there; expected a copy of https://huggingface.co/`,
  )
  await writeFile(from, 'something else')
  await expect(prepareBackbone({ root, from })).rejects.toThrow(`${from} is another file`)
  expect(await readFile(from, 'utf8')).toBe('something else')
  expect(await hasBackbone(root)).toBe(false)
})

it('downloads from Hugging Face if a static host has no copy, and refuses a file with the wrong content', async () => {
  const { url } = backbone.published
  const asked = vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async (address) =>
      address === url ? new Response(new Uint8Array(9)) : new Response('', { status: 404 }),
    )
  try {
    await expect(fetchBackbone('https://static.example/lab/datasets/')).rejects.toThrow(
      /from huggingface.co \(the sha256 of its 9 bytes is/,
    )
    expect(asked.mock.calls.map(([address]) => address)).toEqual([
      `https://static.example/lab/datasets/${backbone.packed.path}`,
      url,
    ])
  } finally {
    asked.mockRestore()
  }
})
