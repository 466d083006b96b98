/* Plots whose horizontal axes have the same unit share a zoom and a cursor. */

import { create } from 'zustand'

export type Zoom = readonly [from: number, to: number]

interface SharedAxes {
  /** by the unit of the axis */
  zooms: Readonly<Record<string, Zoom | undefined>>
  /**
   * The cursor is an x value instead of a row index, because the rows of a live chart change while
   * the pointer rests.
   */
  cursor: { xUnit: string; x: number } | null
}

export const useSharedAxes = create<SharedAxes>()(() => ({ zooms: {}, cursor: null }))

export const setZoom = (xUnit: string, zoom?: Zoom): void =>
  useSharedAxes.setState(({ zooms }) => ({ zooms: { ...zooms, [xUnit]: zoom } }))
export const resetZoom = (xUnit: string): void => setZoom(xUnit, undefined)

export const setCursor = (cursor: SharedAxes['cursor']): void => useSharedAxes.setState({ cursor })
export const resetAxes = (): void => useSharedAxes.setState({ zooms: {}, cursor: null })
