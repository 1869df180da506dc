import type { Digest, Evidence, Outcome } from '@idunn/kernel';
import type { Kept, Sending } from '../model/beat.ts';
import type { Copy } from '../model/field-schemas.ts';

/**
 * A row that Idunn keeps in every database of a service. It is copied with the data, in order with the program's
 * writes.
 */
export interface Mark {
  /** The stamp under which this machine's data counts (R7). */
  readonly stamp: number;
  /** A fresh id for a handover or a reboot. It is the last write, and identifies the data later. */
  readonly marker: string | null;
  /** The package whose program may have written last. */
  readonly release: Digest;
}

export interface OwnSending extends Sending {
  readonly stamp: number;
  /** How long a scan of the service's files takes. Every flush needs that long, however little has changed. */
  readonly scanMs?: number;
  /** The service's files are scanned again and again, because the kernel gave no watch for a directory. */
  readonly isPolled?: true;
}

export interface Following {
  readonly stamp: number;
  readonly pace: FollowPace;
  /** `current`: the copy is fetched, and lags no more than its pace allows. At `close` pace, it is also checked. */
  readonly state: 'fetching' | 'current';
  readonly problem: string | null;
}

/** `warm` polls every 5 s and is for a failover. `close` polls every 50 ms and is for a planned move. */
export type FollowPace = 'warm' | 'close';

export interface InstallRequest {
  readonly stamp: number;
  /** Install exactly this copy, neither older nor newer (R5). With `null`, only data with `marker` is acceptable. */
  readonly copy: Copy | null;
  /** Local data that carries this marker is the source, and nothing is fetched. */
  readonly marker: string | null;
  /**
   * True if the previous machine handed the service over in an orderly way. Its last write was then `marker`, so a
   * fetched copy without that marker is incomplete, and is refused.
   */
  readonly released: boolean;
  /** The release to put in the mark if the data has no mark, as with file-only stores. */
  readonly release: Digest;
}

export interface Installed {
  readonly mark: Mark;
  readonly bytes: number;
  /** False when the machine's own data was the source. */
  readonly fetched: boolean;
}

/**
 * All stores of a service, between this machine and the bucket. The stores are those of the service's installed
 * package. Every call is safe to repeat, also after the death of the daemon or the machine.
 */
export interface Copies {
  /** The mark of the data in the service's own location. `absent` means no data, no mark, or stores that disagree. */
  mark(service: string): Promise<Evidence<Mark>>;
  /** The mark is durable when this returns. The program may be running. */
  writeMark(service: string, mark: Mark): Promise<Outcome<'written'>>;

  /** Starts copying the data to the path of `stamp`. `source` is a copy that this path may start from. */
  send(service: string, stamp: number, source: Copy | null): Promise<Outcome<'sending'>>;
  /** The copiers' last report, from a local cache. Returns `null` if nothing is being sent. */
  sending(service: string): OwnSending | null;
  /** Called repeatedly before a handover, so that files that are copied at intervals catch up in time. */
  hasten?(service: string): void;
  /** Returns a copy with everything that was written before the call. The program may run, and the copying goes on. */
  flush(service: string, withinMs: number): Promise<Outcome<Copy>>;
  /**
   * Call this while no program writes. It writes `mark`, uploads everything, confirms that the bucket lists it, and
   * confirms that the copiers have exited (R3). A refusal comes within `withinMs`, and `send` then resumes the copying.
   */
  finish(service: string, mark: Mark, withinMs: number): Promise<Outcome<Copy>>;
  /**
   * Stops the service's copiers and followers without a flush, confirms that they have exited, and drops a followed
   * copy.
   */
  halt(service: string): Promise<Outcome<'halted'>>;

  /** The newest restorable copy under `stamp`; `absent` when there is none. */
  newest(service: string, stamp: number): Promise<Evidence<Copy>>;
  /** Whether the local data holds all of `copy`, which it sent itself. A power cut can leave the disk behind (R7). */
  reaches(service: string, copy: Copy): Promise<Evidence<boolean>>;

  /** Keeps a copy under a temporary name up to date with `stamp`. A follower that fails restarts by itself. */
  follow(service: string, stamp: number, pace: FollowPace): Promise<Outcome<'following'>>;
  following(service: string): Following | null;
  /**
   * Call this while no program runs. Data that already carries `stamp` is left alone. Otherwise it installs the source
   * in the service's location, using a followed copy if that helps, and marks it with `stamp` and no marker. Any other
   * data there is set aside.
   */
  install(service: string, request: InstallRequest): Promise<Outcome<Installed>>;

  /**
   * Moves the local data out of the service's location. The data is compared with the `released` copy page by page, in
   * the background, and deleted after some days if they are equal. If `released` is `null`, the data may hold writes
   * that no copy has.
   */
  setAside(service: string, released: Copy | null): Promise<Outcome<'set-aside'>>;
  /** Data that was set aside and waits for the operator. */
  kept(): readonly Kept[];
  /** Deletes what is kept of a service. */
  dismiss(service: string): Promise<Outcome<'dismissed'>>;

  /** Calls `listener` when a service's `sending`, `following` or `kept` changes in a way that matters. */
  subscribe(listener: (service: string) => void): void;
}
