import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import type { SwapRequest } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import { inSession, type Session } from '@idunn/stores';
import { leaseMove, type PostgresSite, postgresSite, type TestPostgres } from '@idunn/stores/testing';
import type { BuildOrders } from './old-build.ts';

export const WRITERS = 32;
const STEP_LIMIT_MS = 120_000;

export interface Round {
  readonly writes: number;
  /** The old build's rows that appeared, or have their commit time, after the grant. */
  readonly lateWrites: number;
  readonly fenceMs: number;
}

export type Intercept = (session: Session) => Session;
export type Fence = (move: SwapRequest, old: ChildProcess) => Promise<void>;

export async function swapped(
  { lease, state }: Pick<PostgresSite, 'lease' | 'state'>,
  move: SwapRequest,
): Promise<void> {
  const answer = await lease.swap(state, move);
  if (answer.kind !== 'swapped') throw new Error(`the lease did not move: ${JSON.stringify(answer)}`);
}

/** Swaps in a driver of its own, as another run of the daemon would. */
export async function swappedWith(
  { state, options }: PostgresSite,
  move: SwapRequest,
  intercept: Intercept,
): Promise<void> {
  await using ends = new AsyncDisposableStack();
  // The options bring the secret along.
  await swapped(postgresSite({ after: (end) => ends.defer(end) }, { url: '' }, { ...options, state, intercept }), move);
}

/** One handover under load. The site's holder writes, `fence` moves the lease, and a superuser counts the rows. */
export async function playRound(
  server: TestPostgres,
  site: PostgresSite,
  fence: Fence,
  delaysLogin = false,
): Promise<Round> {
  const { move, activation, url } = await nextMove(site);
  const judge = server.superuserUrl.replace(/[^/]+$/, site.state.stateId);
  const count = (from: string): Promise<number> => inSession(judge, (session) => countIn(session, from));
  const rows = `writes WHERE activation = '${activation}'`;
  const old = fork(new URL('./old-build.ts', import.meta.url));
  const exited = once(old, 'exit');
  try {
    const atGrant = await inSession(judge, async (session) => {
      await session.query('SELECT pg_advisory_lock(1)');
      old.send({ url, activation, writers: WRITERS, delaysLogin } satisfies BuildOrders);
      await once(old, 'message', { signal: AbortSignal.timeout(STEP_LIMIT_MS) });
      await untilRows(session, "pg_locks WHERE locktype = 'advisory' AND NOT granted");
      if (delaysLogin) await untilRows(session, "pg_locks WHERE classid = 'pg_database'::regclass");
      const beganMs = performance.now();
      await fence(move, old);
      return { fenceMs: performance.now() - beganMs, writes: await count(rows) };
    });
    if (!old.killed) old.send('fenced');
    const [code] = await exited;
    if (code !== 0 && !old.killed) throw new Error('the old build has crashed');
    // The slow statement is ahead in the queue for this lock.
    await count('pg_advisory_xact_lock(1)');
    const granted = 'SELECT pg_xact_commit_timestamp(xmin)::text AS at FROM idunn.lease WHERE state_id = $1';
    const [grant] = await inSession(server.url, (session) =>
      session.query<{ at: string }>(granted, [site.state.stateId]),
    );
    const committedLate = await count(`${rows} AND pg_xact_commit_timestamp(xmin) > '${grant?.at}'`);
    return { ...atGrant, lateWrites: Math.max(committedLate, (await count(rows)) - atGrant.writes) };
  } finally {
    old.kill('SIGKILL');
  }
}

async function nextMove(site: PostgresSite): Promise<{ move: SwapRequest; activation: string; url: string }> {
  const { lease, postgres, state } = site;
  const epoch = must(await lease.prepare(state))['db']?.epoch || 1;
  const activation = `act-${epoch}`;
  const url = must(await postgres.urlOf(state, { kind: 'service', activation }));
  if (epoch === 1) {
    await swapped(site, leaseMove(0, null, activation));
    await inSession(url, (session) => session.query('CREATE TABLE writes (activation text)'));
  }
  must(await lease.sync(state));
  return { move: leaseMove(epoch, activation, `act-${epoch + 1}`), activation, url };
}

async function countIn(session: Session, from: string): Promise<number> {
  const [row] = await session.query<{ count: string }>(`SELECT count(*) FROM ${from}`);
  return Number(row?.count);
}

async function untilRows(session: Session, from: string): Promise<void> {
  const signal = AbortSignal.timeout(STEP_LIMIT_MS);
  while ((await countIn(session, from)) === 0) await pause(10, null, { signal });
}
