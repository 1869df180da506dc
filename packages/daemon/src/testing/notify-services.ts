// Loopback stand-ins for the services of `idunn notify`. Each refuses what its documentation refuses.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

export const SECRET = 'k3yk3yk3yk3yk3yk3yk3yk3yk3';
export const PATHS = {
  slack: `/services/T0000/B0000/${SECRET}`,
  discord: `/api/webhooks/223704706495545344/${SECRET}`,
  mattermost: `/hooks/${SECRET}`,
  telegram: `/bot123456:${SECRET}/sendMessage?chat_id=-1001`,
  ntfy: `/${SECRET}`,
  heartbeat: `/ping/${SECRET}`,
} as const;
export type ServiceName = keyof typeof PATHS;

type Reply = readonly [status: number, body: string | object, headers?: Record<string, string>];

/** What a reader sees, and what of it the service would turn into a mention or markup. */
interface Shown {
  readonly text: string;
  readonly live: readonly string[];
}

interface Service {
  take(body: string, url: URL): Shown | Reply;
  readonly taken: Reply;
  /** Asks for a wait of 30 seconds, in each service's own way. Mattermost's limiter also sends the header. */
  readonly limited: Reply;
  readonly gone: Reply;
}

const MARKUP = /@\w+|<[@!#][^>]*>|\*\w+\*|\[[^\]]*\]\([^)]*\)/g;
const outsideCode = (text: string): string => text.replaceAll(/```[^]*?```/g, '');

export const SERVICES: Readonly<Record<ServiceName, Service>> = {
  slack: {
    take(body) {
      const { text, mrkdwn } = JSON.parse(body);
      if (!text) return [400, 'no_text'];
      const shown = text.slice(0, 40_000).replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');
      return { text: shown, live: text.match(mrkdwn === false ? /<[^>]*>/g : MARKUP) ?? [] };
    },
    taken: [200, 'ok', { 'content-type': 'text/html' }],
    limited: [429, 'rate_limited', { 'retry-after': '30' }],
    gone: [410, 'channel_is_archived'],
  },
  discord: {
    take(body, url) {
      const { content, allowed_mentions } = JSON.parse(body);
      if (!content || content.length > 2_000) return [400, { message: 'Invalid Form Body', code: 50_035 }];
      if (url.searchParams.get('wait') !== 'true') return [400, 'this stand-in wants a confirmed message'];
      const mentions = allowed_mentions?.parse?.length === 0 ? [] : (content.match(/@\w+/g) ?? []);
      return { text: content, live: [...mentions, ...(outsideCode(content).match(MARKUP) ?? [])] };
    },
    taken: [200, { id: '1' }],
    limited: [429, { message: 'You are being rate limited.', retry_after: 29.5, global: false }],
    gone: [404, { message: 'Unknown Webhook', code: 10_015 }],
  },
  mattermost: {
    take(body) {
      const { text } = JSON.parse(body);
      // A longer text is split into several posts, which would end the code block.
      return text?.length <= 4_000 ? { text, live: outsideCode(text).match(MARKUP) ?? [] } : [400, 'split'];
    },
    taken: [200, 'ok'],
    limited: [429, 'limit exceeded', { 'retry-after': '30' }],
    gone: [400, { message: `Failed to handle the payload for incoming webhook ${SECRET}.` }],
  },
  telegram: {
    take(body) {
      const { chat_id, text, entities = [], parse_mode } = JSON.parse(body);
      const blocks: readonly { type: string; offset: number; length: number }[] = entities;
      const isMisplaced = blocks.some(({ offset, length }) => length === 0 || offset + length > text.length);
      if (chat_id !== '-1001') return [400, { ok: false, description: 'Bad Request: chat not found' }];
      if (text.length > 4_096) return [400, { ok: false, description: 'Bad Request: message is too long' }];
      if (parse_mode || isMisplaced) return [400, { ok: false, description: 'can’t parse entities' }];
      const isCode = (at: number): boolean =>
        blocks.some(({ type, offset, length }) => type === 'pre' && at >= offset && at < offset + length);
      const mentions = [...String(text).matchAll(/@\w+/g)].filter(({ index }) => !isCode(index));
      return { text, live: mentions.map(([mention]) => mention) };
    },
    taken: [200, { ok: true }],
    limited: [429, { ok: false, description: 'Too Many Requests', parameters: { retry_after: 30 } }],
    gone: [403, { ok: false, description: 'Forbidden: bot was kicked from the group chat' }],
  },
  ntfy: {
    take(body, { searchParams }) {
      const title = searchParams.get('title') ?? '';
      if (Buffer.byteLength(body) > 4_096) return [400, { code: 40_014, error: 'attachments not allowed' }];
      if (Buffer.byteLength(title) > 1_024) return [400, { error: 'title too large' }];
      return { text: `${title}\n${body}`, live: searchParams.has('markdown') ? (body.match(MARKUP) ?? []) : [] };
    },
    taken: [200, { id: '1', event: 'message' }],
    limited: [429, { code: 42_901, error: 'limit reached: too many requests' }, { 'retry-after': '30' }],
    gone: [403, { code: 40_301, error: 'forbidden' }],
  },
  heartbeat: {
    take: () => ({ text: '', live: [] }),
    taken: [200, 'OK'],
    limited: [429, 'rate limited', { 'retry-after': '300' }],
    gone: [404, 'not found'],
  },
};

export async function mockService(t: TestContext, name: ServiceName) {
  const shown: Shown[] = [];
  /** Answers that take the place of the next regular ones. */
  const next: Reply[] = [];
  async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = Buffer.concat(await request.toArray()).toString();
    const url = new URL(request.url ?? '', 'http://mock');
    const isOwn = url.pathname === PATHS[name].split('?')[0];
    const result = next.shift() ?? (isOwn ? SERVICES[name].take(body, url) : ([404, `no ${url.pathname}`] as const));
    if ('text' in result) shown.push(result);
    const [status, answer, headers] = 'text' in result ? SERVICES[name].taken : result;
    response.writeHead(status, headers).end(typeof answer === 'string' ? answer : JSON.stringify(answer));
  }
  const server = createServer((request, response) => void respond(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${PATHS[name]}`;
  return { url, shown, next, server };
}
