/**
 * Reads compiled kernels from disk. The library for browsers leaves this module out, because
 * webpack would look for their folder.
 */
export async function readKernels(file: string): Promise<Uint8Array<ArrayBuffer>> {
  // The name is a variable, so that the bundler of pages ignores it.
  const fileSystem = 'node:fs/promises'
  const { readFile } = await import(/* @vite-ignore */ fileSystem)
  // Without the hint, Vite would bundle every file of that folder.
  return readFile(new URL(/* @vite-ignore */ `./build/${file}`, import.meta.url))
}
