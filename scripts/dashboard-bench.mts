// The released address of this script.
import './bench/dashboard.mts'
