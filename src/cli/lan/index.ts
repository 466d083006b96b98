export { formatLanAnnouncement } from './announcement.ts'
export { loadOrCreateCertificate } from './certificate.ts'
export { LanError, listLanAddresses, listOwnHostNames, prepareLan } from './lan.ts'
