export { announcement } from './announcement.ts'
export { type Certificate, lanCertificate } from './certificate.ts'
export { type Lan, LanError, lanAddresses, openLan, ownNames } from './lan.ts'
