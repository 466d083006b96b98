// The released address of this script.
import './bench/cores.mts'
