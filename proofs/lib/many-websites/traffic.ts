// The visitors of the proof's websites. Each has a loopback address of its own, and never tries twice.
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';

export const DOMAINS = { shop: 'shop.localhost', admin: 'admin.shop.localhost' } as const;
export const LOGIN = { user: 'guest', password: 'only-for-the-staff' } as const;

const ANSWER_LIMIT_MS = 120_000;

/** What a visitor does. `intrusion` asks for the admin tool without its password. */
export type Errand = 'frontend' | 'admin' | 'read' | 'write' | 'intrusion';

/** One request. Times are of this process's performance clock. */
export interface Visit {
  readonly errand: Errand;
  /** Unique. A write stores it. */
  readonly id: string;
  readonly sentMs: number;
  readonly answeredMs: number;
  /** 0 if no answer came. */
  readonly status: number;
  readonly body: string;
  /** `null` unless a container of the project answered. */
  readonly version: number | null;
  readonly container: string | null;
}

/** Enough visitors of the API that a canary's share of them can be judged. */
const CROWD: readonly { readonly errands: readonly Errand[]; readonly count: number; readonly restMs: number }[] = [
  { errands: ['write', 'read'], count: 200, restMs: 4_000 },
  { errands: ['frontend', 'admin'], count: 2, restMs: 100 },
  { errands: ['intrusion'], count: 1, restMs: 250 },
];

const basic = (password: string): { authorization: string } => ({
  authorization: `Basic ${btoa(`${LOGIN.user}:${password}`)}`,
});

interface Request {
  readonly host: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** No login, an empty and a wrong password, and the admin tool's name on a connection to the shop. */
const INTRUSIONS: readonly Request[] = [
  { host: DOMAINS.admin, path: '/' },
  { host: DOMAINS.admin, path: '/', headers: basic('') },
  { host: DOMAINS.admin, path: '/api/orders' },
  { host: DOMAINS.shop, path: '/', headers: { host: DOMAINS.admin } },
];

function requestOf(errand: Errand, id: string, round: number): Request {
  switch (errand) {
    case 'frontend':
      return { host: DOMAINS.shop, path: '/' };
    case 'admin':
      return { host: DOMAINS.admin, path: '/', headers: basic(LOGIN.password) };
    case 'read':
      return { host: DOMAINS.shop, path: '/api/orders' };
    case 'write':
      return { host: DOMAINS.shop, path: '/api/orders', body: JSON.stringify({ id }) };
    case 'intrusion':
      return INTRUSIONS[round % INTRUSIONS.length] ?? { host: DOMAINS.admin, path: '/' };
  }
}

export class Traffic {
  readonly visits: Visit[] = [];
  readonly #visitors: Promise<void>[] = [];
  #isStopped = false;

  /** `ca` is the root of the websites' certificates. */
  constructor(ca: string) {
    for (const { errands, count, restMs } of CROWD) {
      for (let index = 0; index < count; index++) {
        const agent = new Agent({ keepAlive: true, ca, localAddress: `127.0.1.${this.#visitors.length + 1}` });
        this.#visitors.push(this.#keepVisiting(agent, errands, restMs, (index * restMs) / count));
      }
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#visitors);
  }

  async #keepVisiting(agent: Agent, errands: readonly Errand[], restMs: number, delayMs: number): Promise<void> {
    await pause(delayMs);
    for (let round = 0; !this.#isStopped; round++) {
      for (const errand of errands) {
        const id = `${agent.options.localAddress}-${errand}-${round}`;
        const sentMs = performance.now();
        const answer = await send(agent, requestOf(errand, id, round)).catch(noAnswer);
        this.visits.push({ errand, id, sentMs, answeredMs: performance.now(), ...answer });
        await pause(restMs / errands.length);
      }
    }
    agent.destroy();
  }
}

type Answer = Pick<Visit, 'status' | 'body' | 'version' | 'container'>;

const noAnswer = (error: unknown): Answer => ({ status: 0, body: String(error), version: null, container: null });

function send(agent: Agent, { host, path, headers, body }: Request): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const method = body === undefined ? 'GET' : 'POST';
    const options = { agent, method, path, host: '127.0.0.1', servername: host, headers: { host, ...headers } };
    const sent = request({ ...options, timeout: ANSWER_LIMIT_MS }, (response) => {
      const { 'x-version': version, 'x-container': container } = response.headers;
      const named = {
        version: version === undefined ? null : Number(version),
        container: container?.toString() ?? null,
      };
      text(response).then((all) => resolve({ status: response.statusCode ?? 0, body: all, ...named }), reject);
    });
    sent.on('timeout', () => sent.destroy(new Error('no answer'))).on('error', reject);
    sent.end(body);
  });
}
