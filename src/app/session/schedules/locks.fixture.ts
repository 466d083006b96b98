/* Web Locks in memory, as far as the page uses them. */

interface LockRequest {
  name: string
  mode: LockMode
  owner: object
  isHeld: boolean
  grant(): void
}

type Work = (lock: Lock | null) => unknown

export class MemoryLocks {
  /** In the order in which they were made. */
  private requests: LockRequest[] = []
  private readonly closedOwners = new WeakSet<object>()

  /** Returns the `navigator.locks` of one page. */
  open(owner: object) {
    return {
      query: async () => ({ held: this.requests.filter(({ isHeld }) => isHeld) }),
      request: (name: string, ...rest: [Work] | [LockOptions, Work]) =>
        rest.length === 1
          ? this.request(owner, name, {}, ...rest)
          : this.request(owner, name, ...rest),
    }
  }

  /** A page that is closed gets no more locks. */
  releaseAll(owner: object): void {
    this.closedOwners.add(owner)
    this.keepOnly((request) => request.owner !== owner)
  }

  private async request(owner: object, name: string, options: LockOptions, work: Work) {
    const { mode = 'exclusive', ifAvailable } = options
    const request: LockRequest = { name, mode, owner, isHeld: false, grant() {} }
    if (ifAvailable && this.requests.some((other) => areInConflict(request, other)))
      return work(null)
    await new Promise<void>((resolve) => {
      if (this.closedOwners.has(owner)) return
      request.grant = resolve
      this.requests.push(request)
      this.grantWaiting()
    })
    try {
      return await work({ name, mode })
    } finally {
      this.keepOnly((other) => other !== request)
    }
  }

  private keepOnly(stays: (request: LockRequest) => boolean): void {
    this.requests = this.requests.filter(stays)
    this.grantWaiting()
  }

  private grantWaiting(): void {
    for (const [index, request] of this.requests.entries()) {
      if (this.requests.slice(0, index).some((earlier) => areInConflict(request, earlier))) continue
      request.isHeld = true
      request.grant()
    }
  }
}

const areInConflict = (a: LockRequest, b: LockRequest) =>
  a.name === b.name && (a.mode === 'exclusive' || b.mode === 'exclusive')
