import { type Digest, isDigest, messageOf, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { KEYS } from '@idunn/region';
import { type ListHeader, treeIn } from '@idunn/stores/changes';
import { found } from '../file-copies/lists.ts';
import { BucketSeries, type BucketSeriesPorts } from './bucket-series.ts';
import { BlockReceiver } from './receiver.ts';

export interface BlocksMoment {
  readonly service: string;
  readonly id: string;
  readonly atMs: number;
  /** An empty private directory. */
  readonly work: string;
}

export interface FetchedBlocks {
  readonly path: string;
  readonly storedMs: number;
  /** The package whose program wrote the data then. */
  readonly release: Digest | null;
}

/** Restores a store from its last list before a given time, under the highest stamp that reaches back that far. */
export async function fetchBlocksAt(
  ports: BucketSeriesPorts & { readonly timers: Timers },
  moment: BlocksMoment,
  signal: AbortSignal,
): Promise<Outcome<FetchedBlocks>> {
  const { service, atMs, work } = moment;
  try {
    const folders = found(await ports.bucket.folders(KEYS.stamps(service))) ?? [];
    const stamps = folders.map((name) => Number.parseInt(name, 10)).filter(Number.isInteger);
    for (const stamp of stamps.toSorted((a, b) => b - a)) {
      const remote = new BucketSeries(ports, moment, stamp);
      const header = await lastBefore(remote, atMs, signal);
      if (header === null) continue;
      await new BlockReceiver(ports.timers, { work }).reach(remote, header.position, signal);
      const { label = '', untilMs } = header;
      return ok({ path: treeIn(work), storedMs: untilMs, release: isDigest(label) ? label : null });
    }
    const reason = `The bucket has no copy of ${service} from ${new Date(atMs).toISOString()} or before.`;
    return refused(refusal('copy-missing', reason));
  } catch (error) {
    return refused(refusal('files-not-fetched', `The data of ${service} was not fetched: ${messageOf(error)}.`));
  }
}

/** A machine that joined after a rekey cannot read the oldest lists. That is an error only if one of them is needed. */
async function lastBefore(remote: BucketSeries, atMs: number, signal: AbortSignal): Promise<ListHeader | null> {
  let last: number | null = null;
  for (let among = await remote.lists(); among.length > 0;) {
    const middle = Math.floor(among.length / 2);
    const position = among[middle]?.position ?? 0;
    const isBefore = ((await remote.readableHeader(position, signal))?.untilMs ?? atMs) <= atMs;
    if (isBefore) last = position;
    among = isBefore ? among.slice(middle + 1) : among.slice(0, middle);
  }
  return last === null ? null : remote.header(last, signal);
}
