export { formatLanAnnouncement } from './announcement.ts'
export { listLanAddresses, listOwnHostNames, prepareLan } from './lan.ts'
