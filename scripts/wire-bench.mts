// The released address of this script.
import './bench/wire.mts'
