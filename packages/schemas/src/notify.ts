import { z } from 'zod';
import { name } from './command.ts';
import { instant } from './common.ts';

const channelKind = z.enum(['slack', 'discord', 'mattermost', 'telegram', 'ntfy', 'mail', 'heartbeat', 'webhook']);

/**
 * One attempt to send a notification. `failed` is tried again; `rejected` is a permanent error, after which the message
 * is dropped.
 */
const notifyAttempt = z.object({
  at: instant,
  outcome: z.enum(['delivered', 'failed', 'rejected']),
  answer: z.string(),
});

export const notifyChannels = z.object({
  schema: z.literal('idunn.notify/v1'),
  channels: z.array(
    z.object({
      name: z.string(),
      kind: z.enum([...channelKind.options, 'command']),
      /** The channel is defined in fleet.toml, so only an edit of that file changes or removes it. */
      isInFleetFile: z.exactOptional(z.literal(true)),
      /** The channel's address, without its secret parts. */
      address: z.string(),
      deployments: z.boolean(),
      waiting: z.int(),
      last: notifyAttempt.nullable(),
    }),
  ),
});

export const addChannelRequest = z.strictObject({
  url: z.string().max(2_048),
  kind: channelKind.optional(),
  name: name.optional(),
  /** Mail addresses, or one Telegram chat. */
  to: z.array(z.string().max(254)).max(16).optional(),
  from: z.string().max(254).optional(),
  deployments: z.boolean().optional(),
});

/** Without a name, a test goes to every channel. */
export const testChannelsRequest = z.strictObject({ name: z.string().max(2_048).optional() });
export const removeChannelRequest = testChannelsRequest.required();

export type NotifyChannels = z.infer<typeof notifyChannels>;
export type AddChannelRequest = z.infer<typeof addChannelRequest>;
