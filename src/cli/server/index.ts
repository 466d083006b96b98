export { datasetsFolder } from '../system/paths.ts'
export { createLabApp } from './lab-app.ts'
export { keptRoomSecret, type LabServer, startServer } from './server.ts'
