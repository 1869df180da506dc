import { pause, type Timers } from '@idunn/kernel';
import { z } from 'zod';
import { call, readJson, textOf } from '../../../runtime/containers/http.ts';

/** The waits before each attempt to prune. BuildKit releases a cancelled build's cache late, and without an event. */
const WAITS_MS = [0, 500, 2_000, 5_000];

const usageSchema = z.object({ BuildCache: z.array(z.object({ ID: z.string(), CreatedAt: z.string() })).nullish() });

/**
 * Removes the cache records that BuildKit created since `sinceMs`. They are chosen by time, because a record does not
 * name its build. BuildKit keeps the records that are in use.
 */
export async function pruneCacheSince(socket: string, sinceMs: number, timers: Timers): Promise<void> {
  for (const waitMs of WAITS_MS) {
    await pause(timers, waitMs);
    const listing = { method: 'GET', path: '/system/df', query: { type: 'build-cache' } } as const;
    const usage = await readJson({ socket }, listing, usageSchema);
    const made = ((usage.ok && usage.value.BuildCache) || []).filter(
      ({ CreatedAt }) => Date.parse(CreatedAt) >= sinceMs,
    );
    if (made.length === 0) return;
    // Docker accepts only one id filter, but reads it as a regular expression.
    const filters = JSON.stringify({ id: [made.map(({ ID }) => ID).join('|')] });
    await call(socket, { method: 'POST', path: '/build/prune', query: { all: 'true', filters } }, textOf);
  }
}
