// Reads restic's lines of status, for Idunn's lines of progress and to find out that restic hangs.
import { parseJsonOrNull } from '@idunn/kernel';
import { copyListener, progressText } from '@idunn/kernel/helper';
import { COPY_STEP } from '@idunn/kernel/messages';
import { z } from 'zod';

/** restic leaves out the fields that are zero. */
const status = z.object({
  message_type: z.literal('status'),
  seconds_elapsed: z.number().default(0),
  total_bytes: z.number().default(0),
  bytes_done: z.number().default(0),
  bytes_restored: z.number().default(0),
  files_done: z.number().default(0),
});

/** restic itself tries a failed request again for a quarter of an hour. */
export const STALL_MINUTES = 20;

const lastStatusIn = (output: string): z.infer<typeof status> | undefined =>
  output
    .split('\n')
    .map((line) => status.safeParse(parseJsonOrNull(line)).data)
    .findLast(Boolean);

/** Returns a reader of a backup's output, which says whether the backup has got no further for `STALL_MINUTES`. */
export function stallReader(): (output: string) => boolean {
  let furthest = { done: -1, atSeconds: 0 };
  return (output) => {
    const last = lastStatusIn(output);
    if (last === undefined) return false;
    const done = last.bytes_done + last.files_done;
    if (done !== furthest.done) furthest = { done, atSeconds: last.seconds_elapsed };
    return last.seconds_elapsed - furthest.atSeconds >= STALL_MINUTES * 60;
  };
}

/**
 * Returns a reader of restic's output that tells whoever waits for the calling code how far `work` is. `expectedBytes`
 * counts if restic names no total. A line that arrives in two pieces is skipped, as the next follows in a second.
 */
export function progressReader(work: string, expectedBytes: number | null = null): (output: string) => void {
  const listener = copyListener();
  return (output) => {
    const last = lastStatusIn(output);
    if (last === undefined) return;
    const doneBytes = last.bytes_done + last.bytes_restored;
    if (doneBytes === 0 || last.seconds_elapsed === 0) return;
    const text = progressText(doneBytes, last.total_bytes || expectedBytes, last.seconds_elapsed * 1_000);
    listener?.({ step: COPY_STEP, text: `${work}, ${text}` });
  };
}
