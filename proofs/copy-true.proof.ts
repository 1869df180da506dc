import { randomInt } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { given, until } from '@idunn/kernel/testing';
import type { BlobBucket } from '@idunn/region';
import {
  CopyingMachine,
  DatabaseCopier,
  markOf,
  NO_LITESTREAM,
  NO_MINIO,
  startMinio,
} from '@idunn/replication/testing';
import { tryLitestream } from './lib/copies/litestream.ts';
import { Load, withDatabase } from './lib/copies/load.ts';
import { type Claim, claim, type Proof, spread } from './lib/proof.ts';

const PAGE_BYTES = 4_096;
/** Far below the default, so that many logs end. */
const LOG_LIMIT_BYTES = 2 * 1_048_576;

/** The home of one database, another machine that follows it, and what was seen of the two. */
class Trial {
  readonly load: Load;
  readonly home: CopyingMachine;
  readonly counts = { readerKills: 0, daemonEnds: 0, uploadFaults: 0, comparisons: 0, pagesCompared: 0, restores: 0 };
  readonly wrong = { pages: 0, rows: 0 };
  readonly fulls = new Set<string>();
  readonly lagsMs: number[] = [];
  readonly #other: DatabaseCopier;
  readonly #store: Parameters<DatabaseCopier['fetch']>[0];

  constructor(work: string, bucket: BlobBucket) {
    const upload: BlobBucket['upload'] = async (key, ...rest) => {
      if (key.includes('/000000000000-')) this.fulls.add(key);
      const fate = randomInt(40);
      if (fate > 1) return bucket.upload(key, ...rest);
      this.counts.uploadFaults += 1;
      if (fate === 0) await bucket.upload(key, ...rest);
      throw new Error('the connection was reset');
    };
    const options = { copyEveryMs: 100, logLimitBytes: LOG_LIMIT_BYTES };
    this.home = new CopyingMachine(join(work, 'home'), { ...bucket, upload }, options);
    this.load = new Load(this.home.database);
    const places = { directory: join(work, 'other'), runDirectory: join(work, 'other') };
    this.#other = new DatabaseCopier({ ...this.home.options, ...places, bucket }, () => {});
    const root = places.directory;
    mkdirSync(root);
    this.#store = { service: 'shop', id: 'main', root, path: 'shop.db', inner: [], work: root, filesEvery: 0 };
  }

  async begin(): Promise<void> {
    given(await this.home.copies.writeMark('shop', markOf(1)));
    given(await this.home.copies.send('shop', 1, null));
    await this.home.copied();
  }

  /** A full copy would mend an earlier fault, so the WAL reader dies only in some rounds, and at their beginning. */
  async round(number: number, forMs: number): Promise<void> {
    const { home, load, counts } = this;
    const faults = async (): Promise<void> => {
      await pause(randomInt(forMs / 4));
      if (number % 3 === 1 && (await home.killWalReader())) counts.readerKills += 1;
      await pause(randomInt(forMs / 4));
      if (number % 2 === 0) {
        await home.restart(() => pause(randomInt(forMs / 2)));
        given(await home.copies.send('shop', 1, null));
        counts.daemonEnds += 1;
      }
      await home.copied();
      await this.#failOver();
    };
    await Promise.all([load.run(forMs), faults()]);
    await home.copied();
    // Now and then from nothing, through merged pieces; otherwise from the followed copy.
    if (number % 4 === 3) given(await this.#other.halt(this.#store));
    await this.#compare(
      await this.#fetch(home.copies.sending('shop')?.positions['main'] ?? 0, Number.POSITIVE_INFINITY),
    );
    given(await this.#other.follow(this.#store, 1, 'close'));
  }

  /** What a taker would start from while the writers run, by the home's word and by the bucket's. */
  async #failOver(): Promise<void> {
    await pause(randomInt(500));
    const said = this.home.copies.sending('shop');
    const newest = given(await this.#other.newest(this.#store, 1));
    this.lagsMs.push(Date.now() - newest.untilMs);
    await this.#fetch(said?.positions['main'] ?? 0, said?.untilMs ?? 0);
    await this.#fetch(newest.position, newest.untilMs);
    given(await this.#other.follow(this.#store, 1, 'close'));
  }

  async #fetch(position: number, untilMs: number): Promise<string> {
    const { path } = given(await this.#other.fetch(this.#store, { stamp: 1, position }));
    this.wrong.rows += this.load.missingIn(path, untilMs);
    this.counts.restores += 1;
    return path;
  }

  /** SQLite itself brings the log into the source's file. */
  async #compare(path: string): Promise<void> {
    await until('the source is checkpointed', () =>
      withDatabase(this.load.path, (database) => {
        const { busy, log, checkpointed } = database.prepare('PRAGMA wal_checkpoint(PASSIVE)').get() ?? {};
        return busy === 0 && log === checkpointed;
      }),
    );
    const [source, copy] = [readFileSync(this.load.path), readFileSync(path)];
    for (let at = 0; at < Math.max(source.length, copy.length); at += PAGE_BYTES) {
      this.counts.pagesCompared += 1;
      if (!source.subarray(at, at + PAGE_BYTES).equals(copy.subarray(at, at + PAGE_BYTES))) this.wrong.pages += 1;
    }
    this.counts.comparisons += 1;
  }

  /** Too little would prove nothing. */
  enough(times: number): readonly Claim[] {
    const { load, counts } = this;
    const { writerKills, vacuum, checkpoint } = load.counts;
    return [
      claim('enough was written', load.acknowledged.length >= 200 * times && load.logs.size >= 3 * times),
      claim('the program checkpointed and vacuumed', checkpoint >= times && vacuum >= times),
      claim(
        'writers, WAL reader and daemon died',
        Math.min(writerKills / 4, counts.readerKills, counts.daemonEnds) >= times,
      ),
    ];
  }

  async end(): Promise<void> {
    await Promise.all([this.home.copies.end(0), this.#other.end(0)]);
  }
}

export const proof: Proof = {
  name: 'copy-true',
  promise: 'A copy in the bucket equals its database page by page, and lacks no write from before the time it names.',
  skip: NO_MINIO,
  async run({ quick, note }) {
    const ends: (() => Promise<void>)[] = [];
    const work = mkdtempSync('/tmp/copy-true-');
    try {
      const minio = await startMinio({ after: (end) => void ends.push(end) });
      const trial = new Trial(work, await minio.bucket());
      ends.push(() => trial.end());
      await trial.begin();
      const [forMs, roundMs] = quick ? [12_000, 2_400] : [600_000, 8_000];
      const beganMs = performance.now();
      const times = quick ? 1 : 10;
      // A busy machine needs more rounds for the same work.
      const goesOn = (round: number): boolean =>
        round < 4 ||
        performance.now() - beganMs < forMs ||
        (round < 24 && !trial.enough(times).every(({ holds }) => holds));
      for (let round = 0; goesOn(round); round++) {
        await trial.round(round, roundMs);
        const { load, wrong } = trial;
        const seen = `${load.acknowledged.length} rows, ${load.counts.writerKills} kills, ${load.logs.size} logs`;
        if (round % 4 === 3) note(`${seen}: ${wrong.rows} rows missing, ${wrong.pages} pages differ`);
      }
      const seconds = Math.round((performance.now() - beganMs) / 1_000);
      const litestream = NO_LITESTREAM ? null : await beside(work, quick ? 1 : 10);
      const { load, counts, wrong, fulls } = trial;
      const { writerKills, vacuum, checkpoint } = load.counts;
      return {
        figures: {
          seconds,
          rows: load.acknowledged.length,
          rowsMissing: wrong.rows,
          pagesDiffering: wrong.pages,
          ...counts,
          writerKills,
          vacuums: vacuum,
          checkpoints: checkpoint,
          logs: load.logs.size,
          fullCopies: fulls.size,
          behindMs: spread(trial.lagsMs),
          litestream,
        },
        claims: [
          claim('every restored database equals its source page by page', wrong.pages === 0),
          claim('no copy lacks a row that was acknowledged before the time it names', wrong.rows === 0),
          claim('only the death of the WAL reader costs a full copy', fulls.size <= 1 + counts.readerKills),
          claim('Idunn raised no alarm', trial.home.alarms.length === 0),
          ...trial.enough(times),
        ],
      };
    } finally {
      for (const end of ends.toReversed()) await end();
      rmSync(work, { recursive: true, force: true });
    }
  },
};

/** A figure, not a claim: how Litestream's copies of the same load end. */
async function beside(work: string, copies: number): Promise<Readonly<Record<string, number>>> {
  const ends: Record<string, number> = {};
  const count = async (kind: 'alone' | 'guarded', copy: number): Promise<void> => {
    const end = `${kind} ${await tryLitestream(join(work, `${kind}-${copy}`), kind === 'guarded', 2_000)}`;
    ends[end] = (ends[end] ?? 0) + 1;
  };
  for (let copy = 0; copy < copies; copy++) await Promise.all([count('alone', copy), count('guarded', copy)]);
  return ends;
}
