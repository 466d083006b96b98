import { repairLink } from '../../p2p/index.ts'

/** Returns the query of this page's URL, without what other programs have added to the link. */
export const readPageQuery = (): URLSearchParams => repairLink(new URL(location.href)).searchParams
