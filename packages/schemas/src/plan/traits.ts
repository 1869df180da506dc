import { SERVER_STORE_KINDS, type ServerKind } from '@idunn/kernel/server-kinds';
import type { StateContract } from './types.ts';

/** What a decision may ask about a state. It is derived on use, and never stored. */
export interface StateTraits {
  /** A store is in a database server, which may be unreachable for a while even though the machine is healthy. */
  readonly hasServer: boolean;
  /** Some of the data is in the state root. Otherwise a migration leaves the root alone. */
  readonly hasFiles: boolean;
  /** The server holds the lease row, gives each activation its own login, and locks it out for good (P2, P3). */
  readonly isFencedByLogin: boolean;
  /** A new build may write as soon as it starts, while the previous build still writes. */
  readonly mayOverlap: boolean;
  /**
   * Two builds may also write at once to the stores in the state root. A build's writes there end only when all its
   * processes have exited.
   */
  readonly sharesFiles: boolean;
  /** Any number of processes may write for any time, as replicas and canaries do. No store in the root is SQLite. */
  readonly allowsManyWriters: boolean;
  /**
   * Every release is rehearsed like a migration, even if it has no migration step. The rehearsal compares the database
   * before and after.
   */
  readonly comparesEveryRelease: boolean;
  /** A deployment takes a backup even if its rehearsal finds no change in the data. */
  readonly backsUpEveryRelease: boolean;
  /**
   * Processes belong to the target, not to one activation. A process that the next activation does not change may keep
   * running.
   */
  readonly keepsUnchanged: boolean;
  /** Clients may reach the program while its route is held, so it may have served before it is proven (P6). */
  readonly bypassesRoute: boolean;
  /** The binding lets two builds write to the same files: for the whole service, or where a rehearsal allows it. */
  readonly permitsSharedWriters: boolean;
  /** The files belong to the users of containers, so a backup keeps their owners, modes, links and pipes exactly. */
  readonly keepsFileOwners: boolean;
  /** The root also holds a plain copy of the data, from which snapshots are packed. It must go with the service. */
  readonly hasPlainCopy: boolean;
  /** The writable paths and volumes outside the stores. */
  readonly unprotected: readonly string[];
}

type MaybeState = StateContract | null | undefined;

/** Without a state, every trait is false or empty. */
export function traitsOf(state: MaybeState): StateTraits {
  const [postgres, server] = [state?.postgres, serverStoreOf(state)];
  const [shared, project] = [state?.sharedWriters, state?.project];
  const isRootShared = (state?.stores ?? []).every(({ kind }) => kind === 'files' && shared !== undefined);
  return {
    hasServer: server !== undefined,
    hasFiles: Boolean(state && (server === undefined || state.stores.length > 0)),
    isFencedByLogin: postgres !== undefined,
    mayOverlap: postgres?.overlap === true || shared !== undefined,
    sharesFiles: shared !== undefined,
    allowsManyWriters: postgres?.overlap === true && isRootShared,
    comparesEveryRelease: (server ?? shared ?? project) !== undefined,
    backsUpEveryRelease: (server ?? shared)?.backupOnDeploy === true || project !== undefined,
    keepsUnchanged: project !== undefined,
    bypassesRoute: project?.bypassesRoute === true,
    permitsSharedWriters: (shared ?? project?.sharedWriters) !== undefined,
    keepsFileOwners: project !== undefined,
    hasPlainCopy: project !== undefined,
    unprotected: project?.unprotected ?? [],
  };
}

// The dashboard may not import the kernel, so the table of servers is re-exported here.
export { DATABASES, type ProductRow, SERVERS, type ServerKind } from '@idunn/kernel/server-kinds';

/** Whether a store of this kind is in a database server. A store of any other kind has a path in the state root. */
export const isServerKind = (kind: string): kind is ServerKind =>
  SERVER_STORE_KINDS.some((serverKind) => serverKind === kind);

/**
 * One optional field for each kind of server, named after the kind. A plan's state, a binding's state and a status all
 * have this shape.
 */
export type WithServer<Fields> = { readonly [Kind in ServerKind]?: Fields | undefined };

/** Returns the state's store in a database server, with its kind. A state has at most one such store. */
export function serverStoreOf<Fields extends object>(
  state: WithServer<Fields> | null | undefined,
): (Fields & { readonly kind: ServerKind }) | undefined {
  for (const kind of SERVER_STORE_KINDS) {
    const fields: Fields | undefined = state?.[kind];
    if (fields) return { ...fields, kind };
  }
  return undefined;
}

/** The part of a state that lies in its root. */
export function withoutServer(state: StateContract): StateContract {
  const inRoot = { ...state };
  for (const kind of SERVER_STORE_KINDS) delete inRoot[kind];
  return inRoot;
}

/** The path of the artifact that holds a built image's layers. */
export const IMAGE_LAYERS_PATH = '.idunn-layers';

export { codeVersionOf, commitOfVersion, markOfVersion, versionBeside } from './code-version.ts';
export * from './process-types.ts';
export * from './steps.ts';
