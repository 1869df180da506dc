import { MAX_BATCH, type ObservedStatus } from '@idunn/readiness';
import { MAX_BATCH_BYTES } from '../limits.ts';

/** Splits statuses into batches that each fit in a line, however many disagreements a workload has. */
export function pages(standings: readonly ObservedStatus[]): ObservedStatus[][] {
  const all: ObservedStatus[][] = [];
  let page: ObservedStatus[] = [];
  let pageBytes = 0;
  for (const standing of standings) {
    const bytes = Buffer.byteLength(JSON.stringify(standing));
    if (page.length === MAX_BATCH || (page.length > 0 && pageBytes + bytes > MAX_BATCH_BYTES)) {
      all.push(page);
      page = [];
      pageBytes = 0;
    }
    page.push(standing);
    pageBytes += bytes;
  }
  if (page.length > 0) all.push(page);
  return all;
}
