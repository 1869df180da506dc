import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StoredBackup } from '@idunn/client';
import { replaceFile } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { StoredMarker } from './markers.ts';

export interface SeenInBucket {
  /** The markers that apply to this machine. */
  readonly markers?: readonly StoredMarker[];
  /** The object names of the markers that were judged as drills: practice restores beside a running production. */
  readonly drills?: readonly string[];
  readonly lastDrill?: StoredMarker;
  /** The bucket refused this machine's key while its services ran. */
  readonly wasDenied?: boolean;
  /** The last boot in which the wait for the markers has ended. */
  readonly bootId?: string;
  /** When the services of that boot started without the bucket's answer; `null` once it has answered. */
  readonly startedUnansweredMs?: number | null;
  /** The backups that a restore of this machine would choose from, newest first. */
  readonly backups?: readonly StoredBackup[];
  /** The backup that the fleet was last found to equal, and when. */
  readonly unchangedFleet?: { readonly name: string; readonly at: string };
}

export interface LastSeen {
  /** Returns what was last seen. The result is empty once `[offsite]` is gone or names another bucket. */
  read(): SeenInBucket;
  update(change: SeenInBucket): Promise<void>;
}

interface Deps {
  readonly directories: Pick<DaemonContext['directories'], 'state'>;
  readonly fleet: Pick<DaemonContext['fleet'], 'last'>;
  readonly log?: DaemonContext['log'];
}

/** Keeps what the bucket last showed, so that the next daemon knows it while the bucket is unreachable. */
export async function openLastSeen({ directories, fleet, log }: Deps): Promise<LastSeen> {
  // The name begins with a dot, so that the fleet's backup leaves this file out.
  const file = join(directories.state, '.offsite-seen.json');
  let kept: SeenInBucket & { readonly bucket?: string | undefined } = await readFile(file, 'utf8')
    .then((text) => Object(JSON.parse(text)))
    .catch(() => ({}));
  let written = JSON.stringify(kept);
  let writing = Promise.resolve();
  const bucket = (): string | undefined => fleet.last.fleet.offsite?.bucket;
  const read = (): SeenInBucket => (bucket() !== undefined && kept.bucket === bucket() ? kept : {});

  async function write(): Promise<void> {
    const text = JSON.stringify(kept);
    if (text === written) return;
    const result = await replaceFile(file, text);
    if (result.kind === 'durable') written = text;
    else log?.warn({ part: 'offsite' }, `${file} was not written: ${result.because}`);
  }

  return {
    read,
    update(change) {
      kept = { ...read(), ...change, bucket: bucket() };
      writing = writing.then(write);
      return writing;
    },
  };
}
