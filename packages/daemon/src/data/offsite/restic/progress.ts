// Turns restic's lines of status into Idunn's lines of progress.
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
});

/**
 * Returns a reader of restic's output that tells whoever waits for the calling code how far `work` is. `expectedBytes`
 * counts if restic names no total. A line that arrives in two pieces is skipped, as the next follows in a second.
 */
export function progressReader(work: string, expectedBytes: number | null = null): (output: string) => void {
  const listener = copyListener();
  return (output) => {
    const last = output
      .split('\n')
      .map((line) => status.safeParse(parseJsonOrNull(line)).data)
      .findLast(Boolean);
    if (last === undefined) return;
    const doneBytes = last.bytes_done + last.bytes_restored;
    if (doneBytes === 0 || last.seconds_elapsed === 0) return;
    const text = progressText(doneBytes, last.total_bytes || expectedBytes, last.seconds_elapsed * 1_000);
    listener?.({ step: COPY_STEP, text: `${work}, ${text}` });
  };
}
