// Allocates the kernels' arrays in WebAssembly memory.

/** Kernels read whole vectors of four floats, and so up to this many bytes behind the end of a matrix. */
const OVERREAD: usize = 64

const CACHE_LINE: usize = 64

/** Allocates memory of this size, aligned to a cache line. The address of the whole block is kept in front of it. */
export function allocate(bytes: usize): usize {
  const block = heap.alloc(bytes + CACHE_LINE + OVERREAD)
  const at = (block + CACHE_LINE) & ~(CACHE_LINE - 1)
  store<usize>(at - 4, block)
  return at
}

export function release(at: usize): void {
  heap.free(load<usize>(at - 4))
}
