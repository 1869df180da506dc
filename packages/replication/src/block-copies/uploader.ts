import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, sideBySide, type Timers } from '@idunn/kernel';
import { isThere, RESTORING } from '@idunn/kernel/state-files';
import { type CutChanges, type CutOrders, cutChanges, type Snapshots, type TreeSnapshot } from '@idunn/stores/changes';
import { must } from '../copies/attempt.ts';
import type { StorePlace, StorePosition } from '../copies/store-copier.ts';
import { writeSent } from '../file-copies/sent.ts';
import { type BucketSeries, TRANSFERS_AT_ONCE } from './bucket-series.ts';

/** How often the home checks that the bucket still has every list and pack of the newest copy. */
const CHECK_EVERY_MS = 86_400_000;

export interface BlockUploadPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly snapshots: Snapshots;
}

/** What a round has cost. */
export interface RoundCost {
  readonly cpuMs: number;
  readonly frozenMs: number;
  /** `null` if it took several steps, as a first copy does. */
  readonly tookMs: number | null;
  readonly bytes: number;
}

/** Stores the rounds of one store under one stamp. */
export class BlockUploader {
  readonly remote: BucketSeries;
  /** The newest list in the bucket, and the time up to which it has every write. */
  position: number | null = null;
  untilMs: number | null = null;
  percent: number | null = null;
  readonly #ports: BlockUploadPorts;
  readonly #source: StorePosition | null;
  #isResumed = false;
  /** The changes that were captured last, until all their files are in the bucket. */
  #unsent: CutChanges | null = null;
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(ports: BlockUploadPorts, remote: BucketSeries, source: StorePosition | null) {
    this.remote = remote;
    this.#ports = ports;
    this.#source = source;
  }

  /**
   * Uploads what an earlier round or daemon has captured. A new stamp gets its source as its first list. While this
   * fails, the bucket is away, and no round freezes the service in vain.
   */
  async resume(store: StorePlace, signal: AbortSignal): Promise<void> {
    if (!this.#isResumed) {
      this.position = await this.remote.newest();
      if (this.position !== null)
        this.untilMs = (await this.remote.readableHeader(this.position, signal))?.untilMs ?? null;
      this.#unsent = await this.#cut(store, { tree: null }, signal);
      this.#isResumed = true;
    }
    await this.#upload(store, signal);
  }

  /** Stores all that was written before the call. `isUrgent`: somebody waits for that. */
  async round(store: StorePlace, isUrgent: boolean, signal: AbortSignal): Promise<RoundCost> {
    const { clock, snapshots } = this.#ports;
    const beganMs = clock.monotonicMs();
    await this.resume(store, signal);
    if (!isUrgent) await this.#checkBucket(store, signal);
    const cost = { cpuMs: 0, frozenMs: 0 };
    let resumes: TreeSnapshot | undefined;
    for (let step = 1; ; step++) {
      await requireData(store);
      const request = { service: store.service, root: store.root, path: store.path, isUrgent, resumes };
      const read = snapshots.read(request, signal, async (tree) => {
        await requireData(store);
        const mustBeEmpty = !isThere(join(store.root, store.path));
        const orders = { tree, mustBeEmpty, label: await store.release?.(), isBackground: !isUrgent };
        this.#unsent = await this.#cut(store, orders, signal);
        return { snapshot: tree, cut: this.#unsent };
      });
      const { snapshot, cut } = must(await read);
      if (snapshot.id !== resumes?.id) cost.cpuMs += snapshot.cpuMs;
      cost.cpuMs += cut.cpuMs;
      cost.frozenMs = Math.max(cost.frozenMs, snapshot.frozenMs);
      resumes = snapshot;
      await this.#upload(store, signal);
      this.percent = cut.isWhole ? null : Math.min(99, Math.floor((100 * cut.passedBytes) / (snapshot.bytes || 1)));
      if (!cut.isWhole) continue;
      this.untilMs = snapshot.takenMs;
      return { ...cost, tookMs: step === 1 ? clock.monotonicMs() - beganMs : null, bytes: snapshot.bytes };
    }
  }

  async #cut(store: StorePlace, orders: Pick<CutOrders, 'tree'> & Partial<CutOrders>, signal: AbortSignal) {
    const source = this.#source && { series: this.#source.stamp, position: this.#source.position };
    const common = {
      work: store.work,
      keys: await this.remote.keys(),
      series: this.remote.stamp,
      stored: this.position,
    };
    return cutChanges({ ...common, source, ...orders }, { timers: this.#ports.timers, signal });
  }

  /** A file is deleted only once it is stored, and a list goes up only after its packs. */
  async #upload(store: StorePlace, signal: AbortSignal): Promise<void> {
    if (this.#unsent === null) return;
    const { files, position } = this.#unsent;
    const packs = files.filter(({ kind, path }) => kind === 'pack' && isThere(path));
    await sideBySide(packs, TRANSFERS_AT_ONCE, (pack) => this.remote.upload(pack, signal).then(() => rm(pack.path)));
    const list = files.find(({ kind }) => kind === 'list');
    if (list !== undefined) {
      await writeSent(store, { stamp: this.remote.stamp, position: Number(list.name) });
      await this.remote.upload(list, signal);
      [this.position, this.untilMs] = [position, list.untilMs ?? this.untilMs];
    }
    this.#unsent = null;
    if (list !== undefined) await rm(list.path, { force: true });
  }

  /**
   * Notes in the catalog what the bucket lacks, so that the next list repairs it. A rule of the bucket may delete
   * objects, and a region of one machine has no follower that would notice.
   */
  async #checkBucket(store: StorePlace, signal: AbortSignal): Promise<void> {
    const [nowMs, { position }] = [this.#ports.clock.monotonicMs(), this];
    if (position === null || nowMs - this.#checkedMs < CHECK_EVERY_MS) return;
    const [lists, present] = [await this.remote.lists(), await this.remote.packs()];
    const base = (await this.remote.readableHeader(position, signal))?.base ?? 0;
    const chain = lists.filter((list) => list.position >= base && list.position <= position);
    const isFullDue = chain.length !== position - base + 1;
    const { files } = await this.#cut(store, { tree: null, present, isFullDue }, signal);
    // While files of an interrupted cut are unsent, the catalog notes nothing. The next round then checks again.
    if (files.length === 0) this.#checkedMs = nowMs;
  }
}

async function requireData({ root, requireState }: StorePlace): Promise<void> {
  await requireState?.();
  if (isThere(join(root, RESTORING))) throw new Error(`a restore is at work in ${root}`);
}
