// The released address of this script.
import './bench/class.mts'
