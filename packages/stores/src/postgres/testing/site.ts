import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SwapRequest } from '@idunn/authority';
import type { PostgresStore, StateContract } from '@idunn/config';
import { ok, systemClock, systemTimers } from '@idunn/kernel';
import type { SqliteLease } from '../../sqlite-lease/driver.ts';
import { LeaseStores } from '../../sqlite-lease/lease-stores.ts';
import type { ServerStores } from '../../store/stores.ts';
import type { ServerAccessOptions } from '../access.ts';
import { type HostLease, withPostgres } from '../lease.ts';
import type { PostgresServers } from '../port.ts';
import type { DatabaseDeps } from '../rehearsal/source.ts';
import { TemporaryServers } from '../rehearsal/temporary-server.ts';
import { createPostgresStore } from '../store.ts';

export interface PostgresSite {
  readonly lease: HostLease;
  readonly postgres: PostgresServers;
  readonly servers: ServerStores;
  readonly databases: DatabaseDeps;
  readonly state: StateContract;
  readonly options: ServerAccessOptions;
}

export interface SiteOptions extends Partial<ServerAccessOptions> {
  readonly state?: Partial<StateContract>;
  readonly store?: Partial<PostgresStore>;
}

/** A host of the fleet `f`, and a new state that is not prepared yet. Its secret is whatever `server.url` is. */
export function postgresSite(
  t: { after(end: () => Promise<void>): void },
  server: { readonly url: string; readonly bin?: string },
  given: SiteOptions = {},
): PostgresSite {
  const root = mkdtempSync(join(tmpdir(), 'idunn-state-'));
  const secretStore = { read: async () => ok(Buffer.from(server.url)), list: async () => [] };
  const secrets = { secretStore, timers: systemTimers };
  const options = { fleet: 'f', key: generateKeyPairSync('ed25519'), secrets, clock: systemClock(), ...given };
  const host = withPostgres(unthreadedLease(), options);
  t.after(async () => {
    await host.lease.close();
    for (const end of ['', '.data', '.pg']) await rm(`${root}${end}`, { recursive: true, force: true });
  });
  const variables = { DATABASE_URL: '{state-url:db}' };
  const state: StateContract = {
    stateId: `shop-${randomBytes(4).toString('hex')}`,
    schema: 'v1',
    accepts: ['v1'],
    root,
    stores: [],
    postgres: { id: 'db', secret: { name: 'postgres', storedFor: 'shop' }, variables, ...given.store },
    lease: 'file',
    fence: 'sessions-ended',
    ...given.state,
  };
  const temporary = new TemporaryServers({ data: `${root}.data`, sockets: `${root}.pg` });
  const databases = { servers: host.postgres, temporary, path: server.bin, clock: systemClock(), timers: systemTimers };
  return { ...host, databases, servers: { postgres: createPostgresStore(databases) }, state, options };
}

/** A thread takes longer to start than most tests take to run. */
function unthreadedLease(): SqliteLease {
  const stores = new LeaseStores(systemClock(), systemTimers);
  const close = stores.close.bind(stores);
  return Object.assign(stores, { close: async () => close() });
}

/** The move from `epoch` to the next. */
export const leaseMove = (epoch: number, from: string | null, to: string | null): SwapRequest => ({
  from: { epoch, activation: from },
  to: { epoch: epoch + 1, activation: to, release: null, stateSchema: 'v1' },
  deadlineMs: 20_000,
});
