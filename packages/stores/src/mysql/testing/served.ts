import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import type { Outcome } from '@idunn/kernel';
import { loadingOf, restoreOf } from '../restore.ts';
import { mysqlSite } from './server.ts';

export const said = (outcome: Outcome<unknown>): string =>
  outcome.ok ? 'ok' : `${outcome.refusal.code} ${outcome.refusal.reason}`;

/** A prepared state whose service has the lease, with the steps of a backup and a restore. */
export async function served(
  t: TestContext,
  ...asked: [Parameters<typeof mysqlSite>[1], Parameters<typeof mysqlSite>[2]?]
) {
  const site = mysqlSite(t, ...asked);
  const { state, lease, access, servers } = site;
  let from = { epoch: 0, activation: null as string | null };
  async function serve(): Promise<string> {
    const to = { epoch: from.epoch + 1, activation: `act-${from.epoch}`, release: null, stateSchema: 'v1' };
    assert.deepEqual(await lease.swap(state, { from, to, deadlineMs: 20_000 }), { kind: 'swapped' });
    from = to;
    return must(await servers.mysql.urlOf(state, { kind: 'service', activation: to.activation }));
  }
  must(await lease.prepare(state));
  const claim = { fleet: 'f', target: 'shop', stateId: state.stateId, highestEpoch: 1 };
  must(await lease.writeClaim(state, { schema: 'idunn.owner-claim/v1', ...claim }, null));
  async function dump() {
    const order = { state, launch: SAMPLE_BUILD.plan.launch, work: mkdtempSync(join(state.root, 'w')), copy: '' };
    const about = { target: 'shop', kind: 'manual' } as const;
    return must(await servers.mysql.snapshot({ ...order, about }, { signal: t.signal } as never));
  }
  const load = (id: string, file = '') => loadingOf(access, state, id).load(file, t.signal);
  async function restore(id: string, file = ''): Promise<string> {
    must(await load(id, file));
    must(await restoreOf(access, state, id).swap({ epoch: 9, stateSchema: 'v1' }));
    must(await restoreOf(access, state, id).finish(false));
    return serve();
  }
  return { ...site, store: servers.mysql, serve, dump, load, restore, url: await serve() };
}
