import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StateStore } from '@idunn/config';
import { digestBytes, ok, type Refusal, systemClock, systemTimers } from '@idunn/kernel';
import { until } from '@idunn/kernel/testing';
import type { BlobBucket, Mark } from '@idunn/region';
import { createBlockCopies } from '../../block-copies/index.ts';
import { PlainSnapshots, regionKeys } from '../../block-copies/testing/snapshots.ts';
import { createFileCopies } from '../../file-copies/index.ts';
import { createCopies } from '../copies.ts';
import type { CopiesDriver, CopiesOptions } from '../options.ts';

export const RELEASE = digestBytes(Buffer.from('release'));
export const markOf = (stamp: number, marker: string | null = null): Mark => ({ stamp, marker, release: RELEASE });

export interface MachineOptions extends Partial<CopiesOptions> {
  readonly stores?: readonly StateStore[];
  readonly isExact?: boolean;
  readonly roundEveryMs?: number;
  readonly regionKeys?: () => Promise<readonly string[]>;
}

/** One machine's copies of the service `shop`, over real files and a real WAL reader. */
export class CopyingMachine {
  copies: CopiesDriver;
  readonly root: string;
  readonly database: string;
  readonly alarms: Refusal[] = [];
  readonly snapshots: PlainSnapshots;
  readonly options: Omit<CopiesOptions, 'files'>;

  constructor(home: string, bucket: BlobBucket, options: MachineOptions = {}) {
    const { stores = [{ id: 'main', kind: 'sqlite', path: 'shop.db' }], isExact = false, ...more } = options;
    this.root = join(home, 'state root');
    this.database = join(this.root, 'shop.db');
    mkdirSync(this.root, { recursive: true });
    this.snapshots = new PlainSnapshots(join(home, 'snapshot'));
    this.options = {
      clock: systemClock(),
      timers: systemTimers,
      bucket,
      directory: join(home, 'copies'),
      runDirectory: join(home, 'run'),
      copyEveryMs: 50,
      storesOf: async () => ok({ root: this.root, stores, filesEvery: 900_000, isExact }),
      isBusy: async () => false,
      alarm: (_, problem) => void this.alarms.push(problem),
      ...more,
    };
    this.copies = this.#create();
  }

  #create(): CopiesDriver {
    const files = createFileCopies(this.options);
    const blocks = createBlockCopies({ regionKeys, ...this.options, snapshots: this.snapshots });
    return createCopies({ ...this.options, files, blocks });
  }

  /** The daemon ends, and another begins. */
  async restart(meanwhile?: () => unknown): Promise<void> {
    await this.copies.close();
    await meanwhile?.();
    this.copies = this.#create();
  }

  /** Waits until the bucket has all that is committed now. */
  async copied(): Promise<void> {
    const nowMs = Date.now();
    const isCopied = (): boolean => {
      this.copies.hasten?.('shop');
      return (this.copies.sending('shop')?.untilMs ?? 0) > nowMs;
    };
    await until('all is copied', isCopied).catch((error: Error) =>
      assert.fail(`${error.message}: ${JSON.stringify(this.copies.sending('shop'))}`),
    );
  }

  /** The WAL reader that this machine started, known by its own socket. */
  walReader(): number | null {
    const socket = join(this.options.runDirectory, 'guard.sock');
    const wordsOf = (pid: string): readonly string[] => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      } catch {
        return [];
      }
    };
    const pid = readdirSync('/proc').find((name) => /^\d+$/.test(name) && wordsOf(name).includes(socket));
    return pid === undefined ? null : Number(pid);
  }

  async killWalReader(): Promise<boolean> {
    const pid = this.walReader();
    if (pid === null) return false;
    process.kill(pid, 'SIGKILL');
    await until('the WAL reader is gone', () => this.walReader() !== pid);
    return true;
  }
}
