/*
 * Benchmarks several engines round-robin, so that other load on the device affects all of them
 * alike.
 */

import { getErrorMessage } from '../../../engine/index.ts'
/** How often each engine is measured. */
export const BENCH_ROUNDS = 3

/**
 * The steps of a benchmark. Each engine is opened and prepared, and then measured once in every
 * round.
 */
export interface BenchSteps<Engine, Session> {
  open(engine: Engine): Promise<Session>
  prepare(session: Session, engine: Engine): Promise<void>
  measure(session: Session, engine: Engine, round: number): Promise<void>
  close(session: Session): void | Promise<void>
  /** Called when an engine fails. It is then closed and left out. */
  onFailure(engine: Engine, reason: string): void
}

/** Measures engines in turns, and yields after each step. */
export async function* measureInTurns<Engine, Session>(
  engines: readonly Engine[],
  steps: BenchSteps<Engine, Session>,
): AsyncGenerator<void> {
  const sessions = new Map<Engine, Session>()
  const runOrDropEngine = async (engine: Engine, work: () => Promise<void>) => {
    try {
      await work()
    } catch (error) {
      steps.onFailure(engine, getErrorMessage(error))
      const session = sessions.get(engine)
      sessions.delete(engine)
      if (session) await steps.close(session)
    }
  }
  try {
    for (const engine of engines) {
      await runOrDropEngine(engine, async () => {
        const session = await steps.open(engine)
        sessions.set(engine, session)
        await steps.prepare(session, engine)
      })
      yield
    }
    for (let round = 1; round <= BENCH_ROUNDS; round++)
      for (const [engine, session] of [...sessions]) {
        await runOrDropEngine(engine, () => steps.measure(session, engine, round))
        yield
      }
  } finally {
    for (const session of sessions.values()) await steps.close(session)
  }
}
