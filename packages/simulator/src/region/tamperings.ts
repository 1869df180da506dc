import { canonicalJson, seen } from '@idunn/kernel';
import { type Bucket, type Copies, type EndRecord, KEYS, type Tenure } from '@idunn/region';
import type { Tampering } from './daemon.ts';
import type { DaemonInstance } from './world/daemon-instance.ts';
import type { SimulatedMachine } from './world/machine.ts';

const bytesOf = (record: object): Uint8Array => new TextEncoder().encode(canonicalJson(record));

export const withCopies =
  (changes: (copies: Copies, daemon: DaemonInstance) => Partial<Copies>): Tampering =>
  (ports, daemon) => ({ ...ports, copies: { ...ports.copies, ...changes(ports.copies, daemon) } });

/**
 * Makes the bucket show a false end proof for each machine that cannot reach the bucket and that `isSuspect` selects.
 */
export const inventsProofs =
  (isSuspect: (machine: SimulatedMachine) => boolean): Tampering =>
  (ports, { machine: { world } }) => {
    const invented = (): readonly SimulatedMachine[] =>
      world.machines.filter((one) => !world.reachesBucket(one) && isSuspect(one));
    const bucket: Bucket = {
      ...ports.bucket,
      async list(prefix) {
        const listed = await ports.bucket.list(prefix);
        if (listed.kind !== 'seen' || prefix !== KEYS.ends) return listed;
        const more = invented().map(({ run }) => ({
          key: KEYS.ended(run),
          version: 'invented',
          bytes: 0,
          modifiedMs: 0,
        }));
        return seen([...listed.value, ...more]);
      },
      get(key) {
        const silent = invented().find(({ run }) => KEYS.ended(run) === key);
        if (silent === undefined) return ports.bucket.get(key);
        const atMs = silent.wallMs();
        const word = { asked: { by: 'nobody', atMs }, ended: { how: 'person', seenMs: atMs, by: 'nobody' } } as const;
        const record: EndRecord = { schema: 'idunn.ended/v1', write: 'invented', ...silent.run, ...word };
        return Promise.resolve(seen({ bytes: bytesOf(record), version: 'invented' }));
      },
    };
    return { ...ports, bucket };
  };

/** Treats a write without a reply as refused, so that what is read back appears to be another writer's. */
export const takesOwnWritesForOthers: Tampering = (ports) => {
  const unanswered = new Set<string>();
  const bucket: Bucket = {
    ...ports.bucket,
    async put(key, bytes, condition) {
      const answer = await ports.bucket.put(key, bytes, condition);
      if (answer.kind !== 'unknown') return answer;
      unanswered.add(key);
      return { kind: 'refused' };
    },
    async get(key) {
      const read = await ports.bucket.get(key);
      if (read.kind !== 'seen' || !unanswered.delete(key)) return read;
      const record = JSON.parse(new TextDecoder().decode(read.value.bytes)) as object;
      return seen({ ...read.value, bytes: bytesOf({ ...record, write: 'another' }) });
    },
  };
  return { ...ports, bucket };
};

/** The disk still records "serving" while a release is in flight, so a daemon that missed the reply keeps serving. */
export const forgetsItsRelease: Tampering = (ports, { machine }) => {
  const commit: typeof ports.store.commit = (batch) => {
    const mutations = batch.mutations.map((mutation) => {
      const tenure = mutation.key.kind === 'tenure' ? (mutation.next as Tenure | null) : null;
      if (tenure?.phase !== 'releasing') return mutation;
      return { ...mutation, next: { ...tenure, phase: 'serving', claim: { ...tenure.claim, home: machine.run } } };
    });
    return ports.store.commit({ ...batch, mutations });
  };
  return { ...ports, store: { ...ports.store, commit } };
};

/** Hides a running migration from the region, so that the service seems idle. */
export const overlooksMigrations: Tampering = (ports) => {
  const read: typeof ports.services.read = async (service) => {
    const local = await ports.services.read(service);
    return local.kind === 'seen' ? seen({ ...local.value, isMigrating: false, isSwitching: false }) : local;
  };
  return { ...ports, services: { ...ports.services, read } };
};
