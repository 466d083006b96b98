/*
 * Release 0.5.0 stored its jobs with pg-boss 10, whose tables today's pg-boss refuses. So these are
 * set aside before it starts, and their jobs are moved to its own tables afterwards. Both steps are
 * atomic, so the next start completes a migration that was interrupted.
 */

/** The last version of its tables that pg-boss 10 wrote. */
const OLD_SCHEMA_VERSION = 24
/** Machines that start at the same moment take turns. */
const LOCK = 'perform pg_advisory_xact_lock(7462520);'

export const SET_OLD_JOBS_ASIDE_SQL = `
  do $$ begin
    ${LOCK}
    if to_regclass('tabswarm_queue.version') is null then return; end if;
    if (select version from tabswarm_queue.version) <= ${OLD_SCHEMA_VERSION} then
      alter schema tabswarm_queue rename to tabswarm_old_queue;
    end if;
  end $$`

export const MOVE_OLD_JOBS_SQL = `
  do $$ begin
    ${LOCK}
    if to_regclass('tabswarm_old_queue.job') is null then return; end if;
    insert into tabswarm_queue.job (id, name, priority, data, state, created_on)
      select id, name, priority, data, state::text::tabswarm_queue.job_state, created_on
      from tabswarm_old_queue.job on conflict do nothing;
    drop schema tabswarm_old_queue cascade;
  end $$`
