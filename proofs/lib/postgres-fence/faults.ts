import { identifier } from '@idunn/stores';
import type { Intercept } from './arena.ts';

// Each fault changes the statements of the real driver. One that no longer matches them fails the proof.

const TERMINATION = 'THEN pg_terminate_backend';

const skipping =
  (part: string): Intercept =>
  (session) => ({
    query: async (text, values) => (text.includes(part) ? [] : session.query(text, values)),
  });

const withoutLock: Intercept = (session) => ({
  query: (text, values) => session.query(text.replace('CONTINUE WHEN', 'CONTINUE WHEN true OR'), values),
});

const droppingRoles: Intercept = (session) => ({
  query: (text, values = []) =>
    text.includes(TERMINATION)
      ? session.query(`DROP ROLE ${(values[1] as string[]).map(identifier).join(', ')}`)
      : session.query(text, values),
});

export const WEAKER_FENCES: Readonly<Record<string, { intercept: Intercept; kills?: true; delaysLogin?: true }>> = {
  'the process is gone': { intercept: (session) => withoutLock(skipping(TERMINATION)(session)), kills: true },
  'REVOKE and NOLOGIN': { intercept: skipping(TERMINATION) },
  'DROP ROLE': { intercept: droppingRoles },
  'termination alone': { intercept: withoutLock },
  'no wait for logins': { intercept: skipping('pg_locks'), delaysLogin: true },
};

/** A part of the statement of each step: the lock, the first termination, the end of the last session, the grant. */
export const STEPS = ['NOLOGIN', TERMINATION, "SET status = 'ended'", 'CREATE ROLE'];

export const CRASH = new Error('the driver has crashed');

/** The server runs the step, and the driver never gets the answer. */
export const crashingAfter =
  (step: string): Intercept =>
  (session) => ({
    async query<Row>(text: string, values?: readonly unknown[]) {
      const rows = await session.query<Row>(text, values);
      if (text.includes(step)) throw CRASH;
      return rows;
    },
  });
