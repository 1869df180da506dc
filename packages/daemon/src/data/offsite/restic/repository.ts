// Runs restic on one repository. Each machine writes only to its own, and the caller does one write at a time.
import type { ChildProcess } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { messageOf, type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { endingWithParent, runToEnd } from '@idunn/kernel/programs';
import { z } from 'zod';
import type { ResticLocation } from '../places/port.ts';
import { progressReader, STALL_MINUTES, stallReader } from './progress.ts';

const EXIT = { incomplete: 3, noRepository: 10, locked: 11, wrongPassword: 12 } as const;
/** How much of the end of each output stream is kept. */
const TAIL_CHARACTERS = 8_192;
const LISTING_BYTES = 64 * 1_048_576;
/**
 * Go's settings for a server of 2 GiB. restic has buffers for each core. The memory limit is soft, so a very large
 * index only makes it slower.
 */
const GO_LIMITS = { GOMAXPROCS: '2', GOMEMLIMIT: '200MiB' };
/** Limits what one pruning downloads and uploads again, because backups wait for it. */
const REPACK_LIMIT = '2G';

const LAST_SNAPSHOT_DAMAGED = /not found in the repository index|repository could be damaged|could not be loaded/;

const BLOB_MISSING = /blob .* not found|not found in repository/;

const OLDER_BACKUPS_DAMAGED = refused(
  refusal('offsite-failed', 'The place has lost data that older backups need, so restic cannot prune.', {
    remedy:
      'New backups are whole. Find out what deleted files there. ' +
      'This ends once retention has dropped those backups, or with idunn offsite init and a new URL.',
  }),
);

const summary = z.object({ snapshot_id: z.hex().length(64), total_bytes_processed: z.int() });
const sizes = z.object({ total_size: z.int(), total_uncompressed_size: z.int().default(0) });
const snapshots = z.array(z.object({ id: z.string(), time: z.string(), tags: z.array(z.string()).default([]) }));
export type ResticSnapshot = z.infer<typeof snapshots>[number];

export interface ResticSettings {
  readonly program: string;
  /** A private directory for restic's cache and temporary files. `/tmp` will not do, because it may be memory. */
  readonly home: string;
  readonly location: ResticLocation;
  readonly password: string;
}

/**
 * Paths in a directory, or one file that is read from a stream. With `isLinked`, the files gain and lose hard links,
 * which moves their ctimes. A file whose content has changed must then have another mtime.
 */
export type SnapshotSource =
  | { readonly directory: string; readonly paths: readonly string[]; readonly isLinked?: boolean }
  | { readonly name: string; readonly read: () => AsyncIterable<Uint8Array> };

export interface NewSnapshot {
  readonly subject: string;
  readonly takenAt: string;
  /** The size of the last snapshot, for the time left. Without it, restic measures the files beside its work. */
  readonly expectedBytes?: number | undefined;
}

export interface RestoreOrder {
  /** A new directory. */
  readonly directory: string;
  readonly subject: string;
  /** Names at the top of the snapshot that are left out. */
  readonly excluded?: readonly string[];
  readonly signal?: AbortSignal;
  /** Called about once a second. */
  readonly onOutput?: () => void;
}

interface RunOptions {
  readonly onOutput?: (text: string) => void;
  readonly signal?: AbortSignal | undefined;
  readonly cwd?: string;
  readonly read?: () => AsyncIterable<Uint8Array>;
  /** How much of standard output is needed. The default is its end. */
  readonly output?: 'all' | 'none';
}

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export class ResticRepository {
  readonly #settings: ResticSettings;

  constructor(settings: ResticSettings) {
    this.#settings = settings;
  }

  /** Checks that the password opens the repository, and creates one that is missing. */
  async open(): Promise<Outcome<unknown>> {
    return outcomeOf(await this.#write(['cat', 'config', '--no-lock'], {}));
  }

  /** Stores a snapshot with the tag `subject`. The newest one with that tag tells restic which files it may skip. */
  async backUp(
    snapshot: NewSnapshot,
    source: SnapshotSource,
    signal: AbortSignal,
    readsAll = false,
  ): Promise<Outcome<{ readonly id: string; readonly bytes: number }>> {
    const { subject, takenAt, expectedBytes } = snapshot;
    const time = takenAt.slice(0, 'YYYY-MM-DDThh:mm:ss'.length).replace('T', ' ');
    // restic compares with the last snapshot of the same tag, so the directory may be another one each time.
    const args = ['backup', '--json', '--group-by=tags', `--tag=${subject}`, `--time=${time}`];
    if (expectedBytes !== undefined || 'read' in source) args.push('--no-scan');
    if (readsAll) args.push('--force');
    if ('paths' in source && source.isLinked === true) args.push('--ignore-ctime');
    // restic 0.18 can hang for ever once its destination is full, and every later backup would wait for it.
    const [stalled, hasStalled] = [new AbortController(), stallReader()];
    const report = progressReader(`uploading ${subject}`, expectedBytes);
    function onOutput(text: string): void {
      report(text);
      if (hasStalled(text)) stalled.abort();
    }
    const options = { signal: AbortSignal.any([signal, stalled.signal]), onOutput };
    const ended = await ('read' in source
      ? this.#write([...args, '--stdin', `--stdin-filename=${source.name}`], { ...options, read: source.read })
      : this.#write([...args, '--', ...source.paths], { ...options, cwd: source.directory }));
    if (stalled.signal.aborted)
      return failed(`it got no further for ${STALL_MINUTES} minutes, so its place may be full or out of reach`, true);
    const lines = ended.stdout.split('\n');
    const result = lines.map((line) => summary.safeParse(parseJsonOrNull(line)).data).findLast(Boolean);
    // restic keeps a snapshot that lacks files, and `restic restore latest` would take it.
    if (ended.code === EXIT.incomplete && result) await this.#write(['forget', result.snapshot_id], { signal });
    // restic counts it as an error if the last snapshot lacks data, although it has stored that data again.
    if (ended.code !== 0 && !readsAll && LAST_SNAPSHOT_DAMAGED.test(ended.stderr))
      return this.backUp(snapshot, source, signal, true);
    const stored = outcomeOf(ended);
    if (!stored.ok) return stored;
    return result
      ? ok({ id: result.snapshot_id, bytes: result.total_bytes_processed })
      : failed('it named no snapshot');
  }

  /** Drops from the index what lay in packs that are gone or cut short, and adds the packs that it lacks. */
  async repairIndex(signal: AbortSignal): Promise<Outcome<unknown>> {
    return outcomeOf(await this.#write(['repair', 'index'], { signal }));
  }

  // Reading takes no lock. So it works with a read-only key, and beside the lock of a machine that was lost.

  async snapshots(signal: AbortSignal): Promise<Outcome<readonly ResticSnapshot[]>> {
    const listed = outcomeOf(await this.#run(['snapshots', '--json', '--no-lock'], { signal, output: 'all' }));
    return listed.ok ? ok(snapshots.parse(JSON.parse(listed.value))) : listed;
  }

  /** Writes a snapshot into a new directory. Only root gets the files' owners back. */
  async restore(id: string, { directory, subject, excluded = [], ...order }: RestoreOrder): Promise<Outcome<unknown>> {
    const args = ['restore', id, '--json', '--no-lock', '--sparse', `--target=${directory}`];
    const report = progressReader(`downloading ${subject}`);
    function onOutput(text: string): void {
      report(text);
      order.onOutput?.();
    }
    const exclusions = excluded.map((name) => `--exclude=/${name}`);
    return outcomeOf(await this.#run([...args, ...exclusions], { signal: order.signal, onOutput }));
  }

  /** The size of a snapshot's content without its repeats and holes, and what that takes in the repository. */
  async sizesOf(id: string): Promise<Outcome<{ readonly distinctBytes: number; readonly storedBytes: number }>> {
    const answer = outcomeOf(await this.#run(['stats', id, '--json', '--quiet', '--no-lock', '--mode=raw-data'], {}));
    if (!answer.ok) return answer;
    const read = sizes.safeParse(parseJsonOrNull(answer.value)).data;
    if (read === undefined) return failed('it named no size');
    return ok({ distinctBytes: Math.max(read.total_uncompressed_size, read.total_size), storedBytes: read.total_size });
  }

  /** Those of these snapshots that are gone, or need data that the index lacks. It reads only their trees. */
  async damagedAmong(ids: readonly string[], signal: AbortSignal): Promise<Outcome<ReadonlySet<string>>> {
    const present = await this.snapshots(signal);
    if (!present.ok) return present;
    const damaged = new Set(ids.filter((id) => !present.value.some((snapshot) => snapshot.id === id)));
    for (const id of ids.filter((one) => !damaged.has(one))) {
      const ended = await this.#run(['stats', id, '--quiet', '--no-lock', '--mode=raw-data'], { signal });
      const measured = outcomeOf(ended);
      if (measured.ok) continue;
      // A place that has stopped answering says nothing about the snapshot (I10).
      if (!BLOB_MISSING.test(ended.stderr)) return measured;
      damaged.add(id);
    }
    return ok(damaged);
  }

  /** Downloads all of a snapshot, and keeps nothing. restic compares each piece with its hash from the backup. */
  async readBack(id: string, signal: AbortSignal): Promise<Outcome<unknown>> {
    return outcomeOf(await this.#run(['dump', id, '/', '--no-lock', '--no-cache'], { signal, output: 'none' }));
  }

  /**
   * Deletes snapshots, and then the data that no snapshot needs, including that of interrupted backups. With
   * `mayBeFull` it only deletes whole files, because rewriting the others needs room.
   */
  async forget(ids: readonly string[], mayBeFull: boolean, signal: AbortSignal): Promise<Outcome<unknown>> {
    await removeTree(join(this.#settings.home, 'tmp'));
    const forgotten = ids.length === 0 ? null : await this.#write(['forget', ...ids], { signal });
    // From 0.19, restic exits with 3 if it could delete only some of them. Pruning still frees the room of those.
    if (forgotten !== null && forgotten.code !== 0 && forgotten.code !== EXIT.incomplete) return outcomeOf(forgotten);
    const prune = ['prune', '--cleanup-cache', `--max-repack-size=${mayBeFull ? 0 : REPACK_LIMIT}`];
    const pruned = await this.#write(prune, { signal });
    if (pruned.code !== 0 && /Data seems to be missing/.test(pruned.stderr)) return OLDER_BACKUPS_DAMAGED;
    return outcomeOf(pruned.code === 0 ? (forgotten ?? pruned) : pruned);
  }

  /**
   * Runs a command again once its obstacle is gone. `unlock` removes only locks whose process on this machine has
   * ended, or that nobody has renewed for 30 minutes.
   */
  async #write(args: readonly string[], options: RunOptions): Promise<Ended> {
    const first = await this.#run(args, options);
    if (first.code !== EXIT.locked && first.code !== EXIT.noRepository) return first;
    const remedy = first.code === EXIT.locked ? 'unlock' : 'init';
    const remedied = await this.#run([remedy], { signal: options.signal });
    return remedied.code === 0 ? this.#run(args, options) : remedied;
  }

  async #run(args: readonly string[], { signal, cwd, read, output, onOutput }: RunOptions): Promise<Ended> {
    const { program, home, location, password } = this.#settings;
    await mkdir(join(home, 'tmp'), { recursive: true, mode: 0o700 });
    const tails = { stdout: '', stderr: '' };
    const keep = (stream: keyof typeof tails) => (text: string) => {
      tails[stream] = (tails[stream] + text).slice(-TAIL_CHARACTERS);
      if (stream === 'stdout') onOutput?.(text);
    };
    // An orphan would store the part of its input that it has got, or files that the next daemon is changing.
    const result = await runToEnd(...endingWithParent(program, [...location.args, ...args]), {
      cwd: cwd ?? home,
      env: {
        ...GO_LIMITS,
        ...location.env,
        TZ: 'UTC',
        TMPDIR: join(home, 'tmp'),
        RESTIC_CACHE_DIR: join(home, 'cache'),
        RESTIC_REPOSITORY: location.repository,
        RESTIC_PASSWORD: password,
        // Without `setpriv`, restic ends at its next line of progress after the daemon's death, as nobody reads it.
        RESTIC_PROGRESS_FPS: '1',
      },
      stdio: [read ? 'pipe' : 'ignore', output === 'none' ? 'ignore' : 'pipe', 'pipe'],
      signal,
      // A deployment may wait for this end. restic survives a kill at any point, and `#write` removes its lock.
      kill: 'SIGKILL',
      limitBytes: LISTING_BYTES,
      ...(output === undefined && { onStdout: keep('stdout') }),
      onStderr: keep('stderr'),
      onSpawn(child) {
        yieldToServices(child);
        if (read) feed(child, read(), keep('stderr'));
      },
    });
    const stderr = tails.stderr || (result.signal === null ? messageOf(result.error) : `it got ${result.signal}`);
    return { code: result.code, stdout: output === 'all' ? result.stdout : tails.stdout, stderr };
  }
}

function yieldToServices(child: ChildProcess): void {
  const work = backgroundWork.getStore();
  if (work !== undefined) work.addChild(child);
  else if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
}

/** Kills restic if the content breaks off. At the end of its input it would store the part as a whole snapshot. */
function feed(child: ChildProcess, content: AsyncIterable<Uint8Array>, report: (text: string) => void): void {
  async function* watched(): AsyncGenerator<Uint8Array> {
    try {
      yield* content;
    } catch (error) {
      child.kill('SIGKILL');
      report(`\nits input broke off: ${messageOf(error)}`);
    }
  }
  // If restic stops reading, its exit code says why.
  if (child.stdin !== null) pipeline(watched(), child.stdin).catch(() => {});
}

const failed = (because: string, isFull = false): Outcome<never> =>
  refused(
    refusal('offsite-failed', `restic failed: ${because.replace(/\.$/, '')}.`, isFull ? { detail: { isFull } } : {}),
  );

function outcomeOf({ code, stdout, stderr }: Ended): Outcome<string> {
  if (code === 0) return ok(stdout);
  if (code === EXIT.wrongPassword) {
    const remedy = 'Use the key file with which idunn offsite init made it. A new key needs a new URL.';
    return refused(refusal('offsite-key-unusable', 'The key does not open the restic repository.', { remedy }));
  }
  const lines = stderr.trim().split('\n').slice(-3);
  // restic has no exit code for a full destination.
  const isFull = /no space left|quota/i.test(stderr);
  return failed(lines.map(messageIn).join('; ').replaceAll(/\s+/g, ' '), isFull);
}

const jsonError = z.union([
  z.object({ message: z.string() }),
  z.object({ error: z.object({ message: z.string() }) }).transform(({ error }) => error),
]);

const messageIn = (line: string): string => jsonError.safeParse(parseJsonOrNull(line)).data?.message ?? line;
