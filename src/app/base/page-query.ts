import { repairLink } from '../../p2p/index.ts'

/**
 * Returns the query of this page's URL, after removing what other programs have added to the link
 * when it was shared.
 */
export const readPageQuery = (): URLSearchParams => repairLink(new URL(location.href)).searchParams
