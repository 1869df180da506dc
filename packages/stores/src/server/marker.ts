import { randomUUID } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { OwnerClaim } from '@idunn/authority';
import { type PostgresStore, type StateContract, serverStoreOf } from '@idunn/config';
import {
  messageOf,
  type Outcome,
  ok,
  readPlainFile,
  refusal,
  refused,
  SERVER_STORE_KINDS,
  syncToDisk,
} from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { z } from 'zod';

const LARGEST_MARKER_BYTES = 4_096;

/** Records in the state root which database the state has, since an empty server cannot say what it lacks (I15). */
const markerSchema = z.object({
  schema: z.enum(SERVER_STORE_KINDS.map((kind) => `idunn.${kind}-marker/v1` as const)),
  /** The identity of the server's row. */
  identity: z.string(),
  /** The highest epoch of the server's claim. */
  epoch: z.int(),
  /** The address at which a trial login has succeeded. */
  tried: z.string().nullable(),
  /** The region's stamp under which this machine has the row. The default is 0. */
  stamp: z.int().optional(),
});
export type DatabaseMarker = z.infer<typeof markerSchema>;

/** What a server knows of a state. */
export interface KnownState {
  readonly identity: string;
  readonly claim: OwnerClaim | null;
  readonly database: 'present' | 'replaced' | 'emptied' | 'missing';
}

function storeOf(state: StateContract) {
  const store = serverStoreOf(state);
  if (store === undefined) throw new TypeError(`the state ${state.stateId} has no server`);
  return store;
}

/** Whether the store lies in a server that Idunn runs. In a region, that server moves with the service. */
export const isInAddedServer = ({ secret }: Pick<PostgresStore, 'secret'>): boolean =>
  'within' in secret && secret.within !== undefined;

const fileOf = (state: StateContract): string => join(state.root, `${OWN_FILES}${storeOf(state).kind}.json`);

const unusable = (state: StateContract, why: string): Outcome<never> =>
  refused(refusal('store-unusable', `${fileOf(state)} cannot be used: ${why}.`));

export async function readMarker(state: StateContract): Promise<Outcome<DatabaseMarker | null>> {
  try {
    const bytes = await readPlainFile(fileOf(state), { limitBytes: LARGEST_MARKER_BYTES });
    return ok(bytes && markerSchema.parse(JSON.parse(bytes.toString())));
  } catch (error) {
    return unusable(state, error instanceof z.ZodError ? 'it is malformed' : messageOf(error));
  }
}

/** Replaces the marker atomically and durably. `replaceFile` would follow a link that the program has planted. */
export async function writeMarker(
  state: StateContract,
  { identity, claim, stamp }: Pick<KnownState, 'identity' | 'claim'> & Pick<DatabaseMarker, 'stamp'>,
  tried: string | null,
): Promise<Outcome<'written'>> {
  const marker: DatabaseMarker = {
    schema: `idunn.${storeOf(state).kind}-marker/v1`,
    identity,
    epoch: claim?.highestEpoch ?? 0,
    tried,
    ...(stamp ? { stamp } : {}),
  };
  const draft = `${fileOf(state)}.${randomUUID()}`;
  try {
    await writeFile(draft, `${JSON.stringify(marker)}\n`, { flag: 'wx', flush: true });
    await rename(draft, fileOf(state));
    await syncToDisk(state.root);
    return ok('written');
  } catch (error) {
    await rm(draft, { force: true }).catch(() => {});
    return unusable(state, messageOf(error));
  }
}

export const removeMarker = (state: StateContract): Promise<void> => rm(fileOf(state), { force: true });

/** What has happened to the marker's database, or `null` if the server still has it. */
export function lackOf(
  state: StateContract,
  name: string,
  marker: Pick<DatabaseMarker, 'identity' | 'epoch'>,
  row: KnownState | null,
): string | null {
  const database = `the ${name}`;
  if (row?.identity !== marker.identity) {
    const what = row === null ? 'is unknown there' : 'is another one';
    return `${database} ${what} (does the secret ${storeOf(state).secret.name} name the right server?)`;
  }
  if (row.database === 'missing') return `${database} was dropped`;
  if (row.database === 'replaced') return `${database} was replaced by one that Idunn did not create`;
  if (row.database === 'emptied') return `${database} has lost all its tables`;
  return isEarlierCopy(marker, row) ? `${database} is a copy from before the last start` : null;
}

/** Whether the server has gone back in time, as after a point-in-time recovery. */
export const isEarlierCopy = (marker: Pick<DatabaseMarker, 'identity' | 'epoch'>, row: KnownState): boolean =>
  row.identity === marker.identity && row.database === 'present' && (row.claim?.highestEpoch ?? 0) < marker.epoch;
