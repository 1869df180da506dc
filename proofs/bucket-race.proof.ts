import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { systemClock, systemTimers } from '@idunn/kernel';
import { KEYS, type RegionRecord, readRecord, regionSchema, settleWrite } from '@idunn/region';
import { createBucket, RACE_AT_INIT, type S3Bucket } from '@idunn/replication/s3';
import { type HeldRequest, ignoring, NO_MINIO, startMinio, startProxy } from '@idunn/replication/testing';
import { claim, type Proof, spread } from './lib/proof.ts';

const WRITERS = 32;
const SETTLE_MS = 60_000;

/** What the network does to one request, each as often as it stands here. */
const FATES = ['reset-before', 'reset-after', 'lands-late', 'delayed', 'none', 'none', 'none', 'none'] as const;
type Fate = (typeof FATES)[number];

/** What the store itself did, seen between it and the faults. */
class Network {
  readonly fates: Record<Fate, number> = { 'reset-before': 0, 'reset-after': 0, 'lands-late': 0, delayed: 0, none: 0 };
  /** The `write` of each record that the store accepted in this race, and what became of the answer. */
  accepted: { readonly write: string; readonly fate: Fate }[] = [];
  /** Chance alone might never lose the answer that matters most. */
  losesWinner = false;
  readonly #underWay = new Set<Promise<unknown>>();

  meddle(held: HeldRequest): ReturnType<Parameters<typeof startProxy>[2]> {
    const carried = this.#carry(held, FATES[randomInt(FATES.length)] ?? 'none');
    this.#underWay.add(carried);
    return carried;
  }

  async quiet(): Promise<void> {
    await Promise.allSettled(this.#underWay);
    this.#underWay.clear();
  }

  async #carry({ method, body, pass, reset }: HeldRequest, drawn: Fate): ReturnType<Network['meddle']> {
    let fate = drawn;
    this.fates[fate] += 1;
    if (fate === 'reset-before' || fate === 'lands-late') reset();
    if (fate === 'reset-before') return null;
    if (fate === 'lands-late' || fate === 'delayed') await pause(randomInt(80));
    const answer = await pass();
    if (method === 'PUT' && answer.status === 200) {
      if (this.losesWinner && fate !== 'lands-late') fate = 'reset-after';
      this.accepted.push({ write: (JSON.parse(Buffer.from(body).toString()) as RegionRecord).write, fate });
    }
    if (fate === 'reset-after') reset();
    return fate === 'reset-after' || fate === 'lands-late' ? null : answer;
  }
}

export const proof: Proof = {
  name: 'bucket-race',
  promise: 'Of many writers that race through a failing network, one wins, and each knows whether it did.',
  skip: NO_MINIO,
  async run({ quick, note }) {
    const ends: (() => Promise<void> | void)[] = [];
    const scope = { after: (end: () => Promise<void> | void): void => void ends.unshift(end) };
    try {
      const minio = await startMinio(scope);
      const behind = async (proxy: string): Promise<S3Bucket> => {
        const made = await createBucket({ url: `${proxy}/idunn`, credentials: minio.key });
        if (!made.ok) throw new Error(made.refusal.reason);
        scope.after(() => made.value.close());
        return made.value;
      };
      const direct = await minio.bucket();
      const overwrite = (key: string, body: Uint8Array) => direct.upload(key, ReadableStream.from([body]));
      const verdicts: string[] = [];
      for (const header of ['if-none-match', 'if-match'] as const) {
        const tested = await (await behind(await startProxy(scope, minio.port, ignoring(header, overwrite)))).test(
          RACE_AT_INIT,
        );
        verdicts.push(tested.ok ? 'passed' : tested.refusal.code);
      }
      const isFit = (await direct.test(RACE_AT_INIT)).ok;
      note(`the store ${isFit ? 'passes' : 'fails'} the test of init; without its conditions: ${verdicts.join(', ')}`);

      const network = new Network();
      const proxy = await startProxy(scope, minio.port, (held) => network.meddle(held));
      const writers = await Promise.all(Array.from({ length: WRITERS }, () => behind(proxy)));
      const rounds = quick ? 8 : 200;
      const tally = { races: 0, notOneWinner: 0, mistaken: 0, unsettled: 0, winnersUntold: 0 };
      const settleMs: number[] = [];
      for (let round = 1; round <= rounds; round++) {
        network.losesWinner = round % 4 === 0;
        const key = KEYS.claim(`race-${round}`);
        const created = await race(key, null, { writers, network, direct, tally, settleMs, note });
        await race(key, created, { writers, network, direct, tally, settleMs, note });
        if (round % (rounds / 4) === 0) note(`${round} rounds: ${JSON.stringify(tally)}`);
      }
      return {
        figures: { writers: WRITERS, rounds, ...tally, requests: network.fates, settleMs: spread(settleMs) },
        claims: [
          claim('the store accepted one write in each race, and holds it', tally.notOneWinner === 0),
          claim('every writer came to know whether it won', tally.unsettled === 0),
          claim('no writer was mistaken about it, or about who won', tally.mistaken === 0),
          claim('some winners never got the answer to their write', tally.winnersUntold > 0),
          claim('the store passes the test of init', isFit),
          claim(
            'a store that ignores a condition is refused',
            verdicts.every((code) => code === 'bucket-unfit'),
          ),
        ],
      };
    } finally {
      for (const end of ends) await end();
    }
  },
};

interface Arena {
  readonly writers: readonly S3Bucket[];
  readonly network: Network;
  readonly direct: S3Bucket;
  readonly tally: Record<'races' | 'notOneWinner' | 'mistaken' | 'unsettled' | 'winnersUntold', number>;
  readonly settleMs: number[];
  readonly note: (text: string) => void;
}

/** All writers write over one version, or create. Answers the version afterwards. */
async function race(key: string, over: string | null, arena: Arena): Promise<string> {
  const { writers, network, direct, tally } = arena;
  const clock = systemClock();
  network.accepted = [];
  const results = await Promise.all(
    writers.map(async (bucket) => {
      const record = { schema: 'idunn.region/v1', write: randomUUID(), name: 'race', format: 1 } as const;
      const beganMs = clock.monotonicMs();
      const write = { key, schema: regionSchema, record, over };
      const result = await settleWrite({ bucket, clock, timers: systemTimers }, write, SETTLE_MS);
      if (result.kind === 'unsettled') arena.note(`${key} is unsettled: ${result.because}`);
      arena.settleMs.push(clock.monotonicMs() - beganMs);
      return { write: record.write, result };
    }),
  );
  // A request whose writer has settled may still be on its way, and must change nothing.
  await network.quiet();
  const held = await readRecord(direct, key, regionSchema);
  if (held.kind !== 'seen') throw new Error(`${key} cannot be read: ${JSON.stringify(held)}`);
  const [winner, ...others] = network.accepted;
  tally.races += 1;
  if (others.length > 0 || winner?.write !== held.value.record.write) tally.notOneWinner += 1;
  if (winner?.fate === 'reset-after' || winner?.fate === 'lands-late') tally.winnersUntold += 1;
  for (const { write, result } of results) {
    if (result.kind === 'unsettled') tally.unsettled += 1;
    else if (result.kind === 'won')
      tally.mistaken += write === winner?.write && result.version === held.value.version ? 0 : 1;
    else if (write === winner?.write || result.found?.record.write !== winner?.write) tally.mistaken += 1;
  }
  return held.value.version;
}
