export {
  connectionParameters,
  readRoomFromFragment,
  resolveConnection,
} from './connection/connection.ts'
export {
  type DirectLink,
  DirectLinks,
  type SwitchboardHello,
  type SwitchboardLink,
} from './connection/direct-links.ts'
export { ICE_SERVER_SYNTAX, parseIceServer, renewIceServers } from './connection/ice.ts'
export {
  LAB_SETTINGS_FILE,
  type LabSettings,
  LOCAL_STUN_HEADER,
  parseLabSettings,
} from './connection/lab-settings.ts'
export {
  LOOPBACK_HOST_PATTERN,
  removeTrailingPunctuation,
  repairLink,
} from './connection/repair-link.ts'
export { DeviceLinks } from './exchange/device-links.ts'
export { Exchange } from './exchange/exchange.ts'
export type { ExchangeOptions } from './exchange/exchange-options.ts'
export { listGatherPartners, listGatherSteps } from './exchange/gather.ts'
export type { Stall } from './exchange/stall-detector.ts'
export { createMemoryNetwork, type MemoryNetwork } from './memory/memory-network.ts'
export type { ClockState, LinkModel, SimulatedClock } from './memory/simulated-time.ts'
export { ownsClass, reserveClass } from './room/claim.ts'
export { type IceRoute, UNREACHABLE_REASONS } from './room/connectivity.ts'
export { MAX_TABS, sanitizeName } from './room/document.ts'
export type { TabStorage } from './room/identity.ts'
export { hasUnknownType, splitIntoMessageBatches } from './room/messages.ts'
export type { Schema } from './room/named-channels.ts'
export { createPeerjsSignaling } from './room/peerjs.ts'
export { isRoomOccupied } from './room/rendezvous.ts'
export { Room, type RoomLink, type RoomOptions } from './room/room.ts'
export {
  DEFAULT_ROOM,
  isHomeRoom,
  isRoomCode,
  roomCodeLetters,
  roomCodeSyllables,
} from './room/room-codes.ts'
export { deriveRoomKey } from './room/room-key.ts'
export type { RoomState, TabInRoom } from './room/room-state.ts'
export {
  type ChannelMeasurement,
  offlineSignaling,
  type SignalingServer,
} from './room/signaling.ts'
export type { DataKind } from './wire/chunks.ts'
export { crc32 } from './wire/crc32.ts'
export { fromFloat16, toFloat16 } from './wire/float16.ts'
export { DEFAULT_FRAME_BYTES, MAX_MESSAGE_BYTES } from './wire/frame-layout.ts'
export {
  addBytes,
  addPayload,
  type ByteCount,
  Ledger,
  type LinkCounts,
  type PayloadByKind,
  totalBytes,
  zeroPayload,
} from './wire/ledger.ts'
export type { PeerId, Roster, Transport } from './wire/types.ts'
