// `notify.json` in the state directory: the channels of `idunn notify add`, with their secret URLs.
import { existsSync } from 'node:fs';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { addChannelRequest, notifyChannels } from '@idunn/schemas';
import { z } from 'zod';
import { readSecretFile } from './secret-file.ts';

const stored = z.object({
  name: z.string(),
  kind: addChannelRequest.shape.kind.unwrap(),
  url: z.url(),
  to: z.array(z.string()).readonly(),
  from: z.string().optional(),
  deployments: z.boolean(),
  /** A permanent error is kept, so that a restart does not make the channel look sound. */
  rejected: notifyChannels.shape.channels.element.shape.last.unwrap().optional(),
});
const document = z.object({ schema: z.literal('idunn.notify-channels/v1'), channels: z.array(stored) });

export type StoredChannel = z.infer<typeof stored>;

export async function readChannels(file: string, uid: number): Promise<Outcome<readonly StoredChannel[]>> {
  if (!existsSync(file)) return ok([]);
  const read = (text: string) => {
    try {
      return { value: document.parse(JSON.parse(text)).channels };
    } catch {
      return { not: 'a list of channels' };
    }
  };
  const channels = await readSecretFile(file, uid, { name: 'channel', limitBytes: 1_048_576, read });
  const remedy = 'Give the file to the daemon’s user with mode 0600, or delete it. Then run idunn notify list.';
  return channels.ok ? channels : refused({ ...channels.refusal, remedy });
}

export async function writeChannels(file: string, channels: readonly StoredChannel[]): Promise<Outcome<null>> {
  const written = await replaceFile(file, `${JSON.stringify({ schema: 'idunn.notify-channels/v1', channels })}\n`);
  return written.kind === 'failed' ? refused(refusal('store-write-failed', written.because)) : ok(null);
}
