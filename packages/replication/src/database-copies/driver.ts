import { lstat, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { absent, type Evidence, type Outcome, seen } from '@idunn/kernel';
import type { Following, FollowPace, Mark } from '@idunn/region';
import { attempt, look } from '../copies/attempt.ts';
import type { CopiesOptions } from '../copies/options.ts';
import type { Fetched, StoreCopier, StorePlace, StorePosition, StoreSending } from '../copies/store-copier.ts';
import { endOf, newestChain } from './chain.ts';
import { type Deps, heldStoreOf } from './deps.ts';
import { dropFollowed, FollowedDatabase } from './followed.ts';
import { Follower } from './follower.ts';
import { Damaged } from './piece.ts';
import { PieceShelf } from './piece-store.ts';
import { inspect, restore } from './restore.ts';
import { Sender } from './sender.ts';
import { WalReaderLink } from './wal-reader/link.ts';
import type { DatabasePlace } from './wal-reader/open-database.ts';
import { readCursor } from './wal-reader/spool.ts';

const keyOf = ({ service, id }: StorePlace): string => `${service}/${id}`;
const named = ({ service, id }: StorePlace): string => `The database ${id} of ${service}`;

/** Copies SQLite databases. */
export class DatabaseCopier implements StoreCopier {
  readonly #deps: Deps;
  readonly #senders = new Map<string, Sender>();
  readonly #followers = new Map<string, Follower>();
  readonly #listeners: ((service: string) => void)[] = [];
  readonly #ending = new AbortController();

  constructor(options: Omit<CopiesOptions, 'files'>, renewed: (service: string) => void) {
    const changed = (service: string): void => {
      for (const tell of this.#listeners) tell(service);
    };
    this.#deps = { ...options, walReader: new WalReaderLink(options, options.timers), changed, renewed };
  }

  send(store: StorePlace, stamp: number, source: StorePosition | null): Promise<Outcome<'sending'>> {
    return attempt('copy-failed', `${named(store)} cannot be copied`, async () => {
      await this.#sender(store, stamp, source);
      return 'sending' as const;
    });
  }

  async #sender(store: StorePlace, stamp: number, source: StorePosition | null): Promise<Sender> {
    const known = this.#senders.get(keyOf(store));
    if (known?.order.stamp === stamp && known.order.root === store.root && known.order.path === store.path)
      return known;
    await this.#endSender(store);
    await this.#deps.walReader.ask('hold', { ...heldStoreOf(this.#deps, store), stamp, source });
    const sender = new Sender(this.#deps, store, stamp, source);
    this.#senders.set(keyOf(store), sender);
    return sender;
  }

  sending(store: StorePlace): StoreSending | null {
    return this.#senders.get(keyOf(store))?.sending ?? null;
  }

  flush(store: StorePlace, withinMs: number): Promise<Outcome<number>> {
    return attempt('copy-unfinished', `${named(store)} is not all in the bucket`, async () => {
      const sender = this.#senders.get(keyOf(store));
      if (sender === undefined) throw new Error('its copying has not begun');
      return sender.flush(withinMs);
    });
  }

  /**
   * The WAL reader keeps the database open, so that a home that keeps serving or retakes its claim needs no full copy.
   */
  finish(store: StorePlace, stamp: number, withinMs: number): Promise<Outcome<number>> {
    return attempt('copy-unfinished', `${named(store)} is not all in the bucket`, async () => {
      const position = await (await this.#sender(store, stamp, null)).flush(withinMs);
      await this.#endSender(store);
      return position;
    });
  }

  halt(store: StorePlace): Promise<Outcome<'halted'>> {
    return attempt('copy-failed', `${named(store)} is still copied`, async () => {
      await this.release(store, false);
      await this.#endFollower(store);
      await dropFollowed(store);
      return 'halted' as const;
    });
  }

  /** Stops sending and closes the database. `forget`: the database is being moved out of the state root. */
  async release(store: StorePlace, forget: boolean): Promise<void> {
    await this.#endSender(store);
    await this.#deps.walReader.ask('release', { ...heldStoreOf(this.#deps, store), forget });
  }

  /** Declares that the database in the state root is exactly `at`, and has not been opened there yet. */
  async adopt(store: StorePlace, at: StorePosition): Promise<void> {
    await this.#deps.walReader.ask('adopt', { ...heldStoreOf(this.#deps, store), at });
  }

  readMark({ root, path }: DatabasePlace): Promise<Mark | null> {
    return this.#deps.walReader.ask('readMark', { root, path });
  }

  async writeMark({ root, path }: DatabasePlace, mark: Mark): Promise<void> {
    await this.#deps.walReader.ask('writeMark', { root, path, mark });
  }

  newest(store: StorePlace, stamp: number): Promise<Evidence<{ position: number; untilMs: number }>> {
    return look(async () => {
      const shelf = new PieceShelf(this.#deps.bucket, store, stamp);
      const chain = newestChain(await shelf.list());
      const last = chain.at(-1);
      return last === undefined ? absent : seen({ position: endOf(chain), untilMs: (await shelf.head(last)).untilMs });
    });
  }

  reaches(store: StorePlace, at: StorePosition): Promise<Evidence<boolean>> {
    return look(async () => {
      const cursor = await readCursor(heldStoreOf(this.#deps, store).directory);
      if (cursor === null) return seen(false);
      const file = await lstat(join(store.root, store.path), { bigint: true }).catch(() => null);
      const isFar = cursor.stamp > at.stamp || (cursor.stamp === at.stamp && cursor.position >= at.position);
      return seen(isFar && (cursor.inode === null || cursor.inode === String(file?.ino)));
    });
  }

  follow(store: StorePlace, stamp: number, pace: FollowPace): Promise<Outcome<'following'>> {
    return attempt('copy-failed', `${named(store)} cannot be followed`, async () => {
      const known = this.#followers.get(keyOf(store));
      if (known?.copy.stamp === stamp && known.pace === pace) return 'following' as const;
      // Start the WAL reader now, so that it does not add to the downtime of the move.
      if (pace === 'close') await this.#deps.walReader.ask('hello', {});
      const copy = await this.#followed(store, stamp);
      this.#followers.set(keyOf(store), new Follower(this.#deps, store.service, copy, pace));
      return 'following' as const;
    });
  }

  following(store: StorePlace): Following | null {
    return this.#followers.get(keyOf(store))?.following ?? null;
  }

  fetch(store: StorePlace, at: StorePosition): Promise<Outcome<Fetched>> {
    return attempt('copy-unfetched', `${named(store)} cannot be fetched`, async () => {
      const { signal } = this.#ending;
      const copy = await this.#followed(store, at.stamp);
      const bytes = await copy.reach(at.position, signal);
      if (!copy.isChecked) await copy.check(signal);
      return { path: copy.path, bytes };
    });
  }

  differs(store: StorePlace, at: StorePosition, path: string): Promise<Evidence<string>> {
    return look(async () => {
      const { signal } = this.#ending;
      const shelf = new PieceShelf(this.#deps.bucket, store, at.stamp);
      const file = `${path}.copy`;
      const compared = async (): Promise<string | null> => {
        await restore(shelf, await shelf.chain(0, at.position), file, signal);
        return inspect({ kind: 'compare-database', file, source: path }, this.#deps.timers, signal);
      };
      let fault: string | null = null;
      try {
        fault = await compared().catch((error) => (error instanceof Damaged ? error.message : Promise.reject(error)));
        return fault === null ? absent : seen(fault);
      } finally {
        if (fault === null) await rm(file, { force: true });
      }
    });
  }

  subscribe(listener: (service: string) => void): void {
    this.#listeners.push(listener);
  }

  async close(): Promise<void> {
    await this.#stop();
    this.#deps.walReader.close();
  }

  /** Uploads as much as possible, and also ends the WAL reader. */
  async end(withinMs: number): Promise<void> {
    await Promise.allSettled([...this.#senders.values()].map((sender) => sender.flush(withinMs)));
    await this.#stop();
    await this.#deps.walReader.end();
  }

  async #stop(): Promise<void> {
    this.#ending.abort();
    await Promise.all([...this.#senders.values(), ...this.#followers.values()].map((each) => each.end()));
    this.#senders.clear();
    this.#followers.clear();
  }

  async #endSender(store: StorePlace): Promise<void> {
    await this.#senders.get(keyOf(store))?.end();
    this.#senders.delete(keyOf(store));
  }

  async #endFollower(store: StorePlace): Promise<Follower | undefined> {
    const follower = this.#followers.get(keyOf(store));
    await follower?.end();
    this.#followers.delete(keyOf(store));
    return follower;
  }

  /** The followed copy for this stamp, with its follower stopped. */
  async #followed(store: StorePlace, stamp: number): Promise<FollowedDatabase> {
    const copy = (await this.#endFollower(store))?.copy;
    return copy?.stamp === stamp ? copy : new FollowedDatabase(this.#deps, store, stamp);
  }
}
