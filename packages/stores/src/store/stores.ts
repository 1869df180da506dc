import { type ServerKind, type StateContract, serverStoreOf } from '@idunn/config';
import type { DatabaseLogins, StorePort } from './port.ts';
import { rootStore } from './root.ts';
import type { ServerStorePort } from './server-port.ts';

/** The servers that a host can use. */
export type ServerStores = Readonly<Partial<Record<ServerKind, ServerStorePort>>>;

/** The store of a state's server, or `null` for a state without a server. */
export function serverFor(servers: ServerStores | undefined, state: StateContract): ServerStorePort | null {
  const kind = serverStoreOf(state)?.kind;
  const server = kind === undefined ? null : servers?.[kind];
  if (server === undefined) throw new TypeError(`this driver was made without ${kind}`);
  return server;
}

/**
 * Lists the stores of a state. The server comes first, so that a backup has the uploads that its rows name. Every state
 * has a root.
 */
export function storesFor(servers: ServerStores | undefined, state: StateContract): readonly StorePort[] {
  const server = serverFor(servers, state);
  return server === null ? [rootStore] : [server, rootStore];
}

export const loginsOf = (servers: ServerStores): DatabaseLogins => ({
  urlOf(state, login) {
    const server = serverFor(servers, state);
    if (server === null) throw new TypeError(`the state ${state.stateId} has no server`);
    return server.urlOf(state, login);
  },
});
