import { expect, it } from 'vitest'
import { placeTiles } from './layout.ts'
import { chooseTileSize } from './Tile.tsx'

it.each([440, 560, 640])(
  'no tile of up to 40 workers covers another in a drawing %i wide',
  (width) => {
    const crowded: string[] = []
    for (const graph of ['ring', 'star'] as const)
      for (let count = 1; count <= 40; count++) {
        const tile = chooseTileSize(count)
        const all = placeTiles(graph, count, { width, height: (560 * 290) / width }, tile)
        const isApart = all.every((a) =>
          all.every(
            (b) =>
              a === b || Math.abs(a.x - b.x) >= tile.width || Math.abs(a.y - b.y) >= tile.height,
          ),
        )
        if (!isApart) crowded.push(`${graph} of ${count}`)
      }
    expect(crowded).toEqual([])
  },
)
