/* The imported networks in the browser's database, each under the name of its ONNX file. */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { TabMemory } from '../../../app/api/base.ts'
import { SavedItems } from '../../../app/api/lab.ts'
import { hashWeights } from '../../../cluster/index.ts'
import type { ParsedOnnxModel } from '../import/read-model.ts'

const savedNetworks = new SavedItems<ParsedOnnxModel & { version: 1 }>('network')
const ownNetworkKey = new TabMemory<string>('network')

/**
 * Stores a network as the one that this tab has opened. Many files are called model.onnx, so the key
 * follows from the content.
 */
export async function saveOwnNetwork(network: ParsedOnnxModel): Promise<void> {
  const { graph, values } = network
  const key = bytesToHex(sha256(utf8ToBytes(JSON.stringify(graph) + hashWeights(values))))
  ownNetworkKey.set(key)
  await savedNetworks.put(key, graph.file, { version: 1, ...network })
}

/** Returns the network that this tab has opened before a reload, unless it has been deleted. */
export async function loadOwnNetwork(): Promise<ParsedOnnxModel | undefined> {
  const key = ownNetworkKey.get()
  return key === undefined ? undefined : savedNetworks.get(key)
}

/** Returns the newest network that came from a file with this name, and is as wanted. */
export async function findSavedNetwork(
  file: string,
  isWanted = (_: ParsedOnnxModel) => true,
): Promise<ParsedOnnxModel | undefined> {
  for (const { key, name } of await savedNetworks.list()) {
    const network = name === file ? await savedNetworks.get(key) : undefined
    if (network && isWanted(network)) return network
  }
  return undefined
}
