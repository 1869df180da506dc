import { type Outcome, ok } from '@idunn/kernel';
import { NOWHERE, transportOf } from './command.ts';
import { type PrivateOrigins, visitOrigin } from './fetch.ts';
import { unread } from './origin.ts';
import type { Git } from './process.ts';
import type { Visit } from './remote.ts';
import { wayTo } from './way.ts';

/** This size is enough to list about 10,000 branches. */
const HEADS_LIMIT_BYTES = 1_048_576;

export interface HeadsRequest {
  /** The service whose binding has the origin's credential. */
  readonly target: string;
  readonly origin: string;
  /** Full refs, in which `*` matches any text. */
  readonly refs: readonly string[];
}

/** The commit of each of these refs at the origin. Fetches nothing. */
export async function listHeads(
  git: Git,
  { target, origin, refs }: HeadsRequest,
  origins: PrivateOrigins | undefined,
  signal: AbortSignal,
): Promise<Outcome<ReadonlyMap<string, string>>> {
  let listing = '';
  const fetch: Visit['fetch'] = async (connected, url) => {
    const way = await wayTo(connected, origin, signal);
    if (!way.ok) return way;
    const words = ['ls-remote', '--quiet', '--refs', '--end-of-options', url, ...refs];
    const call = { directory: NOWHERE, transport: transportOf(origin), way: way.value, words, signal };
    const { exit, stdout, stderr } = await connected.run(call, HEADS_LIMIT_BYTES);
    listing = stdout.toString('utf8');
    return exit === 0 ? ok('fetched') : unread(connected, origin, way.value, stderr, signal);
  };
  const listed = await visitOrigin({ git, target, origin, fetch, signal }, origins);
  const lines = [...listing.matchAll(/^([0-9a-f]+)\t([^\n]+)\n/gm)];
  return listed.ok ? ok(new Map(lines.map(([, commit = '', ref = '']) => [ref, commit]))) : listed;
}
