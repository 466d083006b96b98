/* The extras' fields and channels, for every tab, with or without a page. */

import type { RoomExtra } from '../cluster/index.ts'
import { classroomRoomExtra } from './classroom/room.ts'
import { modelsRoomExtra } from './models/room/weights-relay.ts'
import { ownDataInRoom } from './own-data/room/index.ts'

export const roomExtras: readonly RoomExtra[] = [ownDataInRoom, modelsRoomExtra, classroomRoomExtra]
