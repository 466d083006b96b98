export { datasetsFolder } from '../system/paths.ts'
export { createLabApp } from './lab-app.ts'
export { type LabServer, loadOrCreateSecrets, startServer } from './server.ts'
