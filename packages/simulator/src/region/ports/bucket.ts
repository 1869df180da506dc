import { absent, type Evidence, ok, seen, unknown } from '@idunn/kernel';
import { type Bucket, KEYS, type PutAnswer } from '@idunn/region';
import type { DaemonInstance } from '../world/daemon-instance.ts';
import type { MachineWorld } from '../world/machine.ts';

/** The deadline of one request. */
const DEADLINE_MS = 5_000;
/** The longest time that a delayed write takes to reach the bucket. */
export const LATEST_MS = 40_000;
const NO_ANSWER = 'The bucket did not answer.';

/** The one-way latency of a request. */
export const wayMs = ({ dice, backgroundFaults }: MachineWorld): number =>
  dice.hits(backgroundFaults.slow) ? dice.between(200, 1_500) : dice.between(2, 20);

/** How long a request takes to fail. A connection reset comes quickly, and a timeout comes at the deadline. */
const failureMs = ({ dice }: MachineWorld): number => (dice.hits(0.7) ? dice.between(5, 50) : DEADLINE_MS);

/** Reads the bucket at one instant, and replies later. */
export function readBucket<T>(daemon: DaemonInstance, read: () => Evidence<T>): Promise<Evidence<T>> {
  const { world } = daemon.machine;
  return new Promise((resolve) => {
    if (!world.reachesBucket(daemon.machine) || world.dice.hits(world.backgroundFaults.lost / 2)) {
      daemon.after(failureMs(world), () => resolve(unknown(NO_ANSWER)));
      return;
    }
    daemon.after(wayMs(world), () => {
      const answer = read();
      daemon.after(wayMs(world), () => resolve(answer));
    });
  });
}

export function fakeBucket(daemon: DaemonInstance): Bucket {
  const { machine } = daemon;
  const { world, run } = machine;
  const { store, dice, time } = world;

  // A request that was sent lands even if its sender dies.
  const send = (land: () => string | null): Promise<PutAnswer> =>
    new Promise((resolve) => {
      if (!daemon.isAlive) return;
      const giveUp = (): void =>
        void daemon.after(failureMs(world), () => resolve({ kind: 'unknown', because: NO_ANSWER }));
      if (!world.reachesBucket(machine)) return giveUp();
      if (dice.hits(world.backgroundFaults.late)) {
        time.after(dice.between(20, dice.pick([500, LATEST_MS])), land);
        return giveUp();
      }
      const isLost = dice.hits(world.backgroundFaults.lost);
      if (isLost && dice.hits(0.3)) return giveUp();
      time.after(wayMs(world), () => {
        const version = land();
        if (isLost || !world.reachesBucket(machine)) return giveUp();
        daemon.after(wayMs(world), () =>
          resolve(version === null ? { kind: 'refused' } : { kind: 'written', version }),
        );
      });
    });

  return {
    get: (key) =>
      readBucket(daemon, () => {
        if (key === KEYS.restrictions && machine.faults['no-restrictions'] > 0) return unknown(NO_ANSWER);
        const object = store.objects.get(key);
        return object === undefined ? absent : seen(object);
      }),
    list: (prefix) =>
      readBucket(daemon, () =>
        seen(
          [...store.objects]
            .filter(([key]) => key.startsWith(prefix))
            .map(([key, { version, bytes }]) => ({ key, version, bytes: bytes.length, modifiedMs: 0 }))
            .sort((a, b) => (a.key < b.key ? -1 : 1)),
        ),
      ),
    remove: (keys) =>
      daemon.attempt(`remove ${keys.join()}`, () => {
        for (const key of keys) store.objects.delete(key);
        return ok('removed');
      }),
    put(key, bytes, condition) {
      const sent = (): Promise<PutAnswer> => send(() => store.put(run, key, bytes, condition));
      // Heartbeats get no crash points, because they would outnumber all others. Timed faults still hit them.
      if (key.startsWith('beats/')) return sent();
      const name = new TextDecoder().decode(bytes).includes('"home":null') ? `release ${key}` : `put ${key}`;
      return daemon.call(name, async () => {
        const answer = sent();
        await daemon.point(`amid ${name}`);
        return answer;
      });
    },
  };
}
