import { existsSync, type FSWatcher, watch } from 'node:fs';
import { dirname } from 'node:path';
import type { CertificateState } from '@idunn/authority';
import type { RouteContract, RoutedWebsite } from '@idunn/config';
import { websitesOf } from '@idunn/config/model/websites';
import { type Clock, type Outcome, ok, type Refusal, refused, type Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import type { Log } from '../log.ts';
import { acmeFiles, Challenges } from './acme.ts';
import { type Pair, type PairFiles, placeholderPair, readPair } from './pair.ts';
import { readWildcards, wildcardOver } from './wildcards.ts';

/**
 * A certificate's files. `name` is set to the host name if the daemon obtains the certificate by ACME, and the file may
 * then not exist yet.
 */
type Source = PairFiles & { readonly name?: string };

interface Held {
  readonly files: Source;
  /** The last usable pair. It is served until a newer one is usable (F26). */
  pair: Pair | null;
  /** Why the files' current content is not served. */
  problem: Refusal | null;
  readonly watchers: readonly FSWatcher[];
  withdrawReading: (() => void) | null;
  reading: Promise<void>;
}

const idOf = ({ certificate, key, name }: Source): string => name ?? `${certificate}\n${key}`;

/**
 * The certificates of all routes. Each pair of files is read when a route first names it, and again when its directory
 * changes. Existing connections keep their certificate.
 */
export class Certificates {
  readonly challenges: Challenges;
  readonly #held = new Map<string, Held>();
  readonly #state: string;
  /**
   * The wildcard certificates, by name. They serve only hosts without a certificate or a route of their own, so even an
   * expired wildcard does no harm.
   */
  #wildcards: ReadonlyMap<string, Pair> = new Map();
  #readingWildcards: Promise<void>;
  #placeholder: Pair | null = null;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #log: Log;
  readonly #changed: (what: 'served' | 'problem') => void;

  /** `changed` is called when a different pair is served, or when the files have a new problem. */
  constructor(
    state: string,
    { clock, timers, log }: { readonly clock: Clock; readonly timers: Timers; readonly log: Log },
    changed: (what: 'served' | 'problem') => void,
  ) {
    this.challenges = new Challenges(state, (name) => this.#held.get(name)?.files.name === name);
    this.#state = state;
    this.#clock = clock;
    this.#timers = timers;
    this.#log = log;
    this.#changed = changed;
    this.#readingWildcards = this.#readWildcards();
  }

  /**
   * Reads the pairs of a contract before it is staged, so that an unusable one is refused before it is saved. If an
   * earlier version of a pair is being served, a problem does not block the deployment. `states` reports it instead.
   */
  async admit(contract: RouteContract): Promise<Outcome<'usable'>> {
    for (const files of this.#sources(contract)) {
      const held = this.#hold(files);
      this.#read(held);
      await held.reading;
      // A damaged ACME file is not refused, because the daemon replaces it once the route is served.
      if (held.pair === null && held.problem !== null && files.name === undefined) return refused(held.problem);
    }
    return ok('usable');
  }

  /** Reads the pairs of a contract that is already served. A faulty pair affects only that route. */
  async resume(contract: RouteContract): Promise<void> {
    for (const files of this.#sources(contract)) {
      const held = this.#hold(files);
      if (held.pair === null) this.#read(held);
      await held.reading;
    }
  }

  /** The certificate for a client that requests `name`: the first that matches, or else the first of all. */
  pairFor(website: RoutedWebsite, name: string): Pair | null {
    if (website.tls?.acme === true) {
      const wildcard = this.#wildcards.get(wildcardOver(name));
      const pair = website.names.includes(name)
        ? (this.#held.get(name)?.pair ?? wildcard)
        : (wildcard ?? this.#held.get(website.names[0] ?? '')?.pair);
      return pair ?? (this.#placeholder ??= placeholderPair());
    }
    const pairs = this.#heldFor(this.#sourcesOf(website)).flatMap(({ pair }) => (pair === null ? [] : [pair]));
    return pairs.find((pair) => pair.fits(name)) ?? pairs[0] ?? null;
  }

  states(contract: RouteContract): readonly CertificateState[] {
    return this.#heldFor(this.#sources(contract)).map(({ files, pair, problem }) => ({
      file: files.certificate,
      names: files.name === undefined ? (pair?.names ?? []) : [files.name],
      validFromMs: pair?.fromMs ?? null,
      expiresAtMs: pair?.untilMs ?? null,
      problem: problem?.reason ?? null,
    }));
  }

  /** Reads every file again now. */
  async reload(): Promise<void> {
    for (const held of this.#held.values()) this.#read(held);
    this.#readingWildcards = this.#readingWildcards.then(() => this.#readWildcards());
    await Promise.all([...this.#held.values()].map(({ reading }) => reading));
    await this.#readingWildcards;
  }

  /** Drops the certificates that none of these contracts uses. */
  keep(contracts: readonly RouteContract[]): void {
    const used = new Set(contracts.flatMap((contract) => this.#sources(contract).map(idOf)));
    for (const [id, held] of this.#held) if (!used.has(id)) this.#drop(id, held);
  }

  close(): void {
    for (const [id, held] of this.#held) this.#drop(id, held);
  }

  async #readWildcards(): Promise<void> {
    this.#wildcards = await readWildcards(this.#state);
  }

  /** The certificates of all of a route's websites, each once. */
  #sources(contract: RouteContract): readonly Source[] {
    const sources = websitesOf(contract).flatMap((website) => this.#sourcesOf(website));
    return [...new Map(sources.map((files) => [idOf(files), files])).values()];
  }

  #sourcesOf({ tls, names }: RoutedWebsite): readonly Source[] {
    if (tls?.acme !== true) return tls?.certificates ?? [];
    return names.map((name) => {
      const { certificate } = acmeFiles(this.#state, name);
      return { certificate, key: certificate, name };
    });
  }

  #heldFor(sources: readonly Source[]): readonly Held[] {
    return sources.flatMap((files) => this.#held.get(idOf(files)) ?? []);
  }

  #hold(files: Source): Held {
    const existing = this.#held.get(idOf(files));
    if (existing !== undefined) return existing;
    // Watch the directories, not the files, because a renewal replaces the file or the link. ACME files are not
    // watched: the daemon reports their changes.
    const { name } = files;
    const directories = new Set(name === undefined ? [dirname(files.certificate), dirname(files.key)] : []);
    // A route that moves from files to ACME keeps its certificate until the first one is issued (I7).
    const predecessor = name === undefined ? undefined : [...this.#held.values()].find(({ pair }) => pair?.fits(name));
    const held: Held = {
      files,
      pair: predecessor?.pair ?? null,
      problem: null,
      watchers: [...directories].flatMap((directory) => this.#watch(directory, () => this.#scheduleRead(held))),
      withdrawReading: null,
      reading: Promise.resolve(),
    };
    this.#held.set(idOf(files), held);
    return held;
  }

  #watch(directory: string, onChange: () => void): readonly FSWatcher[] {
    const logUnwatched = (error: Error): void =>
      this.#log.write('certificate-unwatched', { directory, error: error.message });
    try {
      const watcher = watch(directory, { persistent: false }, onChange);
      watcher.on('error', logUnwatched);
      return [watcher];
    } catch (error) {
      logUnwatched(error as Error);
      return [];
    }
  }

  /** Debounces the read, because a pair is two files that change close together. */
  #scheduleRead(held: Held): void {
    held.withdrawReading?.();
    held.withdrawReading = this.#timers.after(LIMITS.certificateSettleMs, () => {
      held.withdrawReading = null;
      this.#read(held);
    });
  }

  #read(held: Held): void {
    held.reading = this.#readAfter(held.reading, held);
  }

  async #readAfter(previousRead: Promise<void>, held: Held): Promise<void> {
    await previousRead;
    if (held.files.name !== undefined && !existsSync(held.files.certificate)) {
      held.problem = null;
      return;
    }
    const read = await readPair(held.files);
    const reported = held.problem?.reason;
    held.problem = read.ok ? null : read.refusal;
    if (!read.ok) {
      this.#log.write(read.refusal.code, { reason: read.refusal.reason });
      if (reported !== read.refusal.reason) this.#changed('problem');
      return;
    }
    // A route that returns to ACME finds its old file. An expired certificate must not replace a valid pair (I7).
    const isValid = (pair: Pair | null): boolean => pair !== null && pair.untilMs > this.#clock.wallMs();
    if (held.files.name !== undefined && isValid(held.pair) && !isValid(read.value)) return;
    held.pair = read.value;
    this.#log.write('certificate-served', { file: held.files.certificate });
    this.#changed('served');
  }

  #drop(id: string, held: Held): void {
    held.withdrawReading?.();
    for (const watcher of held.watchers) watcher.close();
    this.#held.delete(id);
  }
}
