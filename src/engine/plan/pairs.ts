import { listRegions, type Operation, type Region } from './operations.ts'

/**
 * Groups the operations into pairs that can be fused, and single ones. A pair is a convolution or
 * matrix product with the normalization or GELU that follows it, or the gradients of these two. A
 * device can compute a pair at once, without reading the region (tensor) between them again, or
 * even writing it. The first operation of a pair moves to just before the second. This changes no
 * results, because each region is complete before it is read.
 */
export function pairFusableOperations(operations: Operation[]): Operation[][] {
  const operationsByRegion = new Map<Region, Operation[]>()
  for (const operation of operations)
    for (const region of new Set(listRegions(operation)))
      operationsByRegion.set(region, [...(operationsByRegion.get(region) ?? []), operation])

  const firstBySecond = new Map<Operation, Operation>()
  for (const second of operations) {
    const passedRegion = findFusableInput(second)
    const [first, nextUser, ...laterUsers] =
      (passedRegion && operationsByRegion.get(passedRegion)) ?? []
    if (nextUser !== second || (first.op === 'conv' && first.relu)) continue
    // The output of a forward convolution may have further users, since a pair still writes it for
    // the backward pass. A gradient is not written, so it must have no other user.
    const isPair =
      first.op === 'conv'
        ? first.y === passedRegion
        : first.op === 'conv-input-gradient' && first.dx === passedRegion && laterUsers.length === 0
    if (isPair) firstBySecond.set(second, first)
  }
  const pairedFirsts = new Set(firstBySecond.values())
  return operations
    .filter((operation) => !pairedFirsts.has(operation))
    .map((operation) =>
      [firstBySecond.get(operation), operation].filter((member) => member !== undefined),
    )
}

/** Returns the region that an operation would take over from the first one of its pair. */
function findFusableInput(operation: Operation): Region | null {
  switch (operation.op) {
    case 'group-norm':
      // A pair would read its residual before it has written it.
      return operation.residual === operation.x ? null : operation.x
    case 'batch-norm':
      return operation.from === 'batch' ? operation.x : null
    case 'gelu':
      return operation.x
    case 'group-norm-gradient':
    case 'batch-norm-gradient':
    case 'gelu-gradient':
      return operation.dy
    default:
      return null
  }
}
