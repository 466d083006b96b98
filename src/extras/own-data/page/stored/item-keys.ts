/* Which of the browser's items with own data this tab has open. That survives a reload. */

import { tabStorage } from '../../../../app/api/base.ts'

export const ownDataKinds = ['images', 'texts', 'table'] as const
export type OwnDataKind = (typeof ownDataKinds)[number]

export const isOwnDataKind = (kind: string): kind is OwnDataKind =>
  ownDataKinds.some((ownDataKind) => ownDataKind === kind)

/** Up to release 0.5.0, a tab had one id for all its data, which is now the key of those items. */
const EARLIER_TAB_ID_KEY = 'tabswarm-pictures'

/** Returns null if this tab has no item of this kind. */
export const getItemKey = (kind: OwnDataKind): string | null =>
  (tabStorage.getItem(`tabswarm-open-${kind}`) ?? tabStorage.getItem(EARLIER_TAB_ID_KEY)) || null

export const setItemKey = (kind: OwnDataKind, key: string | null): void =>
  tabStorage.setItem(`tabswarm-open-${kind}`, key ?? '')
