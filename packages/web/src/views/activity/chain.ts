import type { HistoryEntryAnswer } from '@idunn/client';
import canonicalize from 'canonicalize';

type Entries = readonly HistoryEntryAnswer[];

/** The result of checking the history's hash chain. `gaps` counts links that span entries which are not loaded. */
export type Chain =
  | { readonly kind: 'broken'; readonly sequence: number; readonly because: string }
  | { readonly kind: 'holds'; readonly digests: number; readonly links: number; readonly gaps: number };

/**
 * Checks each entry's digest and its link to the entry before it. `entries` are newest first. A remote page without TLS
 * has no `subtle`, and then only the links are checked.
 */
export async function checkChain(entries: Entries, subtle: typeof crypto.subtle | undefined): Promise<Chain> {
  let links = 0;
  for (const [index, entry] of entries.entries()) {
    const { sequence, previous, digest } = entry;
    if (subtle !== undefined && (await digestOf(entry, subtle)) !== digest) {
      return { kind: 'broken', sequence, because: 'does not match its digest' };
    }
    const older = entries[index + 1];
    if (older?.sequence !== sequence - 1) continue;
    if (older.digest !== previous) return { kind: 'broken', sequence, because: 'does not name the entry before it' };
    links += 1;
  }
  const gaps = Math.max(0, entries.length - 1 - links);
  return { kind: 'holds', digests: subtle === undefined ? 0 : entries.length, links, gaps };
}

const computed = new WeakMap<HistoryEntryAnswer, string>();

async function digestOf(entry: HistoryEntryAnswer, subtle: typeof crypto.subtle): Promise<string> {
  const known = computed.get(entry);
  if (known !== undefined) return known;
  const text = canonicalize({ ...entry, digest: undefined, at: undefined });
  const hash = new Uint8Array(await subtle.digest('SHA-256', new TextEncoder().encode(text)));
  const digest = `sha256:${Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  computed.set(entry, digest);
  return digest;
}

/**
 * Prepends the newest page to the loaded entries. If they do not overlap, as after a restore or a long absence, returns
 * only the page.
 */
export function withNewest(held: Entries, page: Entries): Entries {
  const meeting = page.findIndex(({ digest }) => digest === held[0]?.digest);
  if (meeting === 0) return held;
  return meeting === -1 ? page : [...page.slice(0, meeting), ...held];
}
