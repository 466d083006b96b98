export { announcement } from './announcement.ts'
export { lanCertificate } from './certificate.ts'
export { LanError, lanAddresses, openLan, ownNames } from './lan.ts'
