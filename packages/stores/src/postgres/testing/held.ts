import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { OwnerClaim } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import { type DatabaseLogin } from '../../store/port.ts';
import { connect, inSession } from '../connection.ts';
import type { Session } from '../port.ts';
import { leaseMove, type PostgresSite, postgresSite, type SiteOptions } from './site.ts';

export const SWAPPED = { kind: 'swapped' };
export const WRITE = 'INSERT INTO orders DEFAULT VALUES';

export const service = (activation: string): DatabaseLogin => ({ kind: 'service', activation });
export const holder = (activation: string): DatabaseLogin => ({ kind: 'holder', activation });

export const sql = (url: string, text: string): Promise<readonly unknown[]> =>
  inSession(url, (session) => session.query(text));

/** `ok`, or a refusal as one text. */
export const said = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'ok' : `${outcome.refusal.code}: ${outcome.refusal.reason} ${outcome.refusal.remedy}`;

export const ownerClaim = ({ stateId }: StateContract, fleet: string, highestEpoch: number): OwnerClaim => ({
  schema: 'idunn.owner-claim/v1',
  fleet,
  target: 'shop',
  stateId,
  highestEpoch,
});

interface Program extends Session {
  readonly url: string;
}

interface HeldSite extends PostgresSite {
  /** The service of the activation `a`. */
  readonly old: Program;
  readonly logIn: (login: DatabaseLogin) => Promise<Program>;
}

/** A state with the table `orders`, whose lease the activation `a` holds under epoch 1. */
export async function heldSite(
  t: TestContext,
  server: { readonly url: string },
  options?: SiteOptions,
): Promise<HeldSite> {
  const site = postgresSite(t, server, options);
  const { lease, postgres, state } = site;
  must(await lease.prepare(state));
  must(await lease.writeClaim(state, ownerClaim(state, 'f', 1), null));
  assert.deepEqual(await lease.swap(state, leaseMove(0, null, 'a')), SWAPPED);
  async function logIn(login: DatabaseLogin): Promise<Program> {
    const url = must(await postgres.urlOf(state, login));
    const connection = await connect(url);
    t.after(() => connection.close());
    return { ...connection, url };
  }
  const old = await logIn(service('a'));
  await old.query('CREATE TABLE orders (id serial)');
  return { ...site, old, logIn };
}

/** Asserts that a program's session has ended, and that it gets no new one. */
export async function assertLockedOut(program: Program): Promise<void> {
  await assert.rejects(program.query('SELECT 1'));
  await assert.rejects(sql(program.url, 'SELECT 1'), /not permitted to log in|authentication failed/);
}
