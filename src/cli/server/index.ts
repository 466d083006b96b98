export { datasetsFolder } from '../system/paths.ts'
export { createLabApp } from './lab-app.ts'
export { type LabServer, loadOrCreateRoomSecret, startServer } from './server.ts'
