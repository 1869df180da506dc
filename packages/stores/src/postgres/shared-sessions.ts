import { type ClosableSession, connect } from './connection.ts';

export const ANSWER_LIMIT_MS = 10_000;

/**
 * The settings of Idunn's sessions. With this search path, no function that a program has created runs with Idunn's
 * privileges. A fence must see the latest row, and must survive a crash of the server, whatever the server's defaults
 * are.
 */
export const SESSION_SETTINGS = `
  SET search_path = pg_catalog;
  SET lock_timeout = '500ms';
  SET default_transaction_isolation = 'read committed';
  SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'`;

export async function openShared(url: string): Promise<ClosableSession> {
  const connection = await connect(url, { answerLimitMs: ANSWER_LIMIT_MS });
  try {
    await connection.query(SESSION_SETTINGS);
    return connection;
  } catch (error) {
    await connection.close();
    throw error;
  }
}
