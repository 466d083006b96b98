/* Which of the browser's items with own data this tab has open. That survives a reload. */

import { TabMemory, tabStorage } from '../../../../app/api/base.ts'

export const ownDataKinds = ['images', 'texts', 'table'] as const
export type OwnDataKind = (typeof ownDataKinds)[number]

export const isOwnDataKind = (kind: string): kind is OwnDataKind =>
  ownDataKinds.some((ownDataKind) => ownDataKind === kind)

/** Up to release 0.5.0, a tab had one id for all its data, which is now the key of those items. */
const EARLIER_TAB_ID_KEY = 'tabswarm-pictures'

const openKeys = new TabMemory<Partial<Record<OwnDataKind, string | null>>>('own data')

/** Returns null if this tab has no item of this kind. */
export function getItemKey(kind: OwnDataKind): string | null {
  const key = openKeys.get()?.[kind]
  return key === undefined ? tabStorage.getItem(EARLIER_TAB_ID_KEY) : key
}

export const setItemKey = (kind: OwnDataKind, key: string | null): void =>
  openKeys.set({ ...openKeys.get(), [kind]: key })
