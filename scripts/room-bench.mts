// This file only forwards, so that a path of an earlier release keeps working.
import './bench/room.mts'
