// The request that each service documents, and what its answers mean. The README has the sources.
import type { IncomingHttpHeaders } from 'node:http';
import type { ChannelAddress } from './address.ts';
import { fitted, type Message } from './message.ts';
import { DeliveryError } from './notifier.ts';

export interface ServiceRequest {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** `null` makes it a GET. */
  readonly body: string | null;
}

export function requestOf({ kind, url: address, to }: ChannelAddress, message: Message): ServiceRequest {
  const url = new URL(address);
  const json = (body: object) => ({ url, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  const whole = (limitBytes: number): string => Object.values(fitted(message, limitBytes)).join('\n\n');
  switch (kind) {
    case 'slack': {
      const text = whole(4_000).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
      return json({ text, mrkdwn: false, unfurl_links: false, unfurl_media: false });
    }
    case 'discord':
      // Without `wait`, Discord also confirms a message that it has not saved.
      url.searchParams.set('wait', 'true');
      return json({ content: codeBlock(whole(1_990)), allowed_mentions: { parse: [] } });
    case 'mattermost':
      // Only in code does Mattermost see no mentions, and it does not wrap code.
      return json({ text: codeBlock(whole(3_990).replaceAll(/(?=.{101})(.{1,100}) /g, '$1\n')) });
    case 'telegram': {
      // Telegram finds mentions, commands and links in plain text, but not in `pre`.
      const text = whole(4_096);
      return json({ chat_id: to[0], text, entities: [{ type: 'pre', offset: 0, length: text.length }] });
    }
    case 'ntfy': {
      const { title, body } = fitted(message, 4_000);
      url.searchParams.set('title', title);
      if (message.isUrgent && !url.searchParams.has('priority')) url.searchParams.set('priority', 'high');
      return { url, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
    }
    case 'heartbeat':
    case 'mail':
    case 'webhook':
      return { url, headers: {}, body: null };
  }
}

const codeBlock = (text: string): string => `\`\`\`\n${text.replaceAll('```', "'''")}\n\`\`\``;

export interface ServiceAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Returns what came back, or throws a `DeliveryError`. */
export function judgeAnswer({ kind }: ChannelAddress, { status, headers, body }: ServiceAnswer, nowMs: number): string {
  const isPage = headers['content-type']?.startsWith('text/html') === true && body.trimStart().startsWith('<');
  if (status >= 200 && status < 300 && (!isPage || kind === 'heartbeat')) return `HTTP ${status}`;
  const fields = fieldsIn(body);
  const moved = fields.parameters?.migrate_to_chat_id;
  const words = isPage ? 'a web page' : (fields.description ?? fields.message ?? fields.error ?? body);
  const text = `HTTP ${status} ${words}${moved === undefined ? '' : `; the chat is now ${moved}`}`;
  // Mattermost answers 501 if its webhooks are switched off.
  if (status !== 408 && status !== 429 && (status < 500 || status === 501)) throw new DeliveryError(text, 'never');
  const asked = String(fields.parameters?.retry_after ?? fields.retry_after ?? headers['retry-after'] ?? 0);
  throw new DeliveryError(text, (/^[\d.]+$/.test(asked) ? Number(asked) * 1_000 : Date.parse(asked) - nowMs) || 0);
}

interface ErrorFields extends Partial<Record<'description' | 'message' | 'error' | 'retry_after', string | number>> {
  readonly parameters?: { readonly retry_after?: number; readonly migrate_to_chat_id?: number };
}

function fieldsIn(body: string): ErrorFields {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    return {};
  }
}
