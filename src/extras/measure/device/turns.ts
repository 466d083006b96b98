import { getErrorMessage } from '../../../engine/index.ts'
/**
 * Engines take turns in this many rounds, so that other load on the device affects all of them
 * alike.
 */
export const ROUNDS = 3

/** How to measure engines: each is opened and prepared, and then measured once in every round. */
export interface Turns<Engine, Opened> {
  open(engine: Engine): Promise<Opened>
  prepare(opened: Opened, engine: Engine): Promise<void>
  measure(opened: Opened, engine: Engine, round: number): Promise<void>
  close(opened: Opened): void | Promise<void>
  /** Called when an engine fails. It is then closed and left out. */
  failed(engine: Engine, reason: string): void
}

/** Measures engines in turns, and yields after each step. */
export async function* inTurns<Engine, Opened>(
  engines: readonly Engine[],
  turns: Turns<Engine, Opened>,
): AsyncGenerator<void> {
  const running = new Map<Engine, Opened>()
  const attempt = async (engine: Engine, work: () => Promise<void>) => {
    try {
      await work()
    } catch (error) {
      turns.failed(engine, getErrorMessage(error))
      const opened = running.get(engine)
      running.delete(engine)
      if (opened) await turns.close(opened)
    }
  }
  try {
    for (const engine of engines) {
      await attempt(engine, async () => {
        const opened = await turns.open(engine)
        running.set(engine, opened)
        await turns.prepare(opened, engine)
      })
      yield
    }
    for (let round = 1; round <= ROUNDS; round++)
      for (const [engine, opened] of [...running]) {
        await attempt(engine, () => turns.measure(opened, engine, round))
        yield
      }
  } finally {
    for (const opened of running.values()) await turns.close(opened)
  }
}
