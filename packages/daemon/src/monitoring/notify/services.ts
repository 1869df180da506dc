// Builds the request for each notification service, such as Slack, and interprets its answer. The README cites their
// documentation.
import type { IncomingHttpHeaders } from 'node:http';
import type { ChannelAddress } from './address.ts';
import { fitted, type LinkedMessage, paragraphs } from './message.ts';
import { DeliveryError } from './notifier.ts';

export interface ServiceRequest {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** The request's body. With `null`, the request is a GET. */
  readonly body: string | null;
}

export function requestOf({ kind, url: address, to }: ChannelAddress, message: LinkedMessage): ServiceRequest {
  const url = new URL(address);
  const json = (body: object) => ({ url, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
  switch (kind) {
    case 'slack': {
      const whole = paragraphs(...Object.values(fitted(message, 4_000)));
      const text = whole.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
      return json({ text, mrkdwn: false, unfurl_links: false, unfurl_media: false });
    }
    case 'discord':
      // Without `wait`, Discord also confirms a message that it has not saved.
      url.searchParams.set('wait', 'true');
      return json({ content: markdown(message, 1_980, codeBlock), allowed_mentions: { parse: [] } });
    case 'mattermost':
      // Use a code block, where Mattermost ignores mentions. It does not wrap code, so wrap the text here.
      return json({ text: markdown(message, 3_980, (text) => codeBlock(wrapped(text))) });
    case 'telegram': {
      // Mark the text as `pre`, because Telegram would find mentions, commands and links in plain text.
      const { title, detail, link, footer } = fitted(message, 4_096);
      const head = paragraphs(title, detail);
      const text = paragraphs(head, link, footer);
      const entities = [
        { type: 'pre', offset: 0, length: head.length },
        { type: 'pre', offset: text.length - footer.length, length: footer.length },
      ].filter(({ length }) => length > 0);
      return json({ chat_id: to[0], text, entities, link_preview_options: { is_disabled: true } });
    }
    case 'ntfy': {
      const { title, detail, link, footer } = fitted(message, 4_000);
      const body = paragraphs(detail, link, footer);
      url.searchParams.set('title', title);
      if ('url' in message.link && !url.searchParams.has('click')) url.searchParams.set('click', link);
      if (message.isUrgent && !url.searchParams.has('priority')) url.searchParams.set('priority', 'high');
      return { url, headers: { 'content-type': 'text/plain; charset=utf-8' }, body };
    }
    case 'heartbeat':
    case 'mail':
    case 'webhook':
      return { url, headers: {}, body: null };
  }
}

/** Only the link stays outside the code blocks, where it can be clicked. Its brackets prevent a preview. */
function markdown(message: LinkedMessage, limitBytes: number, block: (text: string) => string): string {
  const { title, detail, link, footer } = fitted(message, limitBytes);
  const parts = [block(paragraphs(title, detail)), 'url' in message.link ? `<${link}>` : link];
  return [...parts, ...(footer === '' ? [] : [block(footer)])].join('\n');
}

const wrapped = (text: string): string => text.replaceAll(/(?=.{101})(.{1,100}) /g, '$1\n');

const codeBlock = (text: string): string => `\`\`\`\n${text.replaceAll('```', "'''")}\n\`\`\``;

export interface ServiceAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/**
 * Returns the HTTP status as text if the message was delivered. Otherwise it throws a `DeliveryError`, which says when
 * to retry, if ever.
 */
export function judgeAnswer({ kind }: ChannelAddress, { status, headers, body }: ServiceAnswer, nowMs: number): string {
  const isPage = headers['content-type']?.startsWith('text/html') === true && body.trimStart().startsWith('<');
  if (status >= 200 && status < 300 && (!isPage || kind === 'heartbeat')) return `HTTP ${status}`;

  const fields = fieldsIn(body);
  const newChat = fields.parameters?.migrate_to_chat_id;
  const words = isPage ? 'a web page' : (fields.description ?? fields.message ?? fields.error ?? body);
  const text = `HTTP ${status} ${words}${newChat === undefined ? '' : `; the chat is now ${newChat}`}`;
  // Retry only after a timeout, a rate limit or a server error. 501 is final: Mattermost sends it if its webhooks are
  // switched off.
  if (status !== 408 && status !== 429 && (status < 500 || status === 501)) throw new DeliveryError(text, 'never');
  const wait = String(fields.parameters?.retry_after ?? fields.retry_after ?? headers['retry-after'] ?? 0);
  throw new DeliveryError(text, (/^[\d.]+$/.test(wait) ? Number(wait) * 1_000 : Date.parse(wait) - nowMs) || 0);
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
