// The released address of this script.
import './bench/room.mts'
