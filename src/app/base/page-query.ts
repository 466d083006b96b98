import { mendedLink } from '../../p2p/index.ts'

/** The parameters of this page's address, without what other programs have added to the link. */
export const readPageQuery = (): URLSearchParams => mendedLink(new URL(location.href)).searchParams
