import { Agent, request } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import type { Host } from '../../../tests/e2e/lib/region.ts';
import type { Example } from './stage.ts';

/** A write that was answered with success. Times are of the wall clock, which all hosts share with this process. */
export interface Written {
  readonly id: string;
  readonly sentMs: number;
  readonly ackedMs: number;
  /** Only ghostlight says it. */
  readonly epoch: number | null;
}

/** A request that takes longer counts as failed. */
const PATIENCE_MS = 20_000;
const CLIENTS_PER_HOST = 2;

/** Clients that write to one service through every host's router, each write once and never again. */
export class Writers {
  readonly written: Written[] = [];
  readonly failures: string[] = [];
  readonly example: Example;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #loops: readonly Promise<void>[];
  #isStopped = false;

  constructor(example: Example, hosts: readonly Host[], restMs: number) {
    this.example = example;
    this.#loops = hosts.flatMap((host) =>
      Array.from({ length: CLIENTS_PER_HOST }, (_, client) => this.#loop(host, `${host.name}-${client}`, restMs)),
    );
  }

  /** Resolves once so many writes that were sent from now on are acknowledged. */
  async more(count: number, withinMs = 120_000): Promise<void> {
    const [sinceMs, from] = [Date.now(), this.written.length];
    while (this.written.slice(from).filter(({ sentMs }) => sentMs >= sinceMs).length < count) {
      if (Date.now() > sinceMs + withinMs)
        throw new Error(`${this.example.name} takes no writes: ${this.failures.at(-1)}`);
      await pause(20);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    this.#agent.destroy();
  }

  async #loop(host: Host, client: string, restMs: number): Promise<void> {
    for (let round = 0; !this.#isStopped; round++) {
      const id = `${client}-${round}`;
      const sentMs = Date.now();
      try {
        if (!host.isOn()) {
          await pause(250);
          continue;
        }
        const body = JSON.stringify({ id, text: `written by ${client}` });
        const answer = JSON.parse(await ask(host, this.example, '', { agent: this.#agent, body })) as {
          id: string;
          epoch?: number;
        };
        if (answer.id !== id) throw new Error(`the answer is about ${answer.id}`);
        this.written.push({ id, sentMs, ackedMs: Date.now(), epoch: answer.epoch ?? null });
        await pause(restMs);
      } catch (error) {
        this.failures.push(`${id} at ${new Date(sentMs).toISOString()}: ${String(error)}`);
        await pause(250);
      }
    }
  }
}

/** The ids of all writes that the service has, in its order. */
export async function stored(host: Host, example: Example): Promise<readonly string[]> {
  const ids: string[] = [];
  for (let from = 1; ;) {
    const page = JSON.parse(await ask(host, example, `?from=${from}&limit=1000`)) as Record<
      string,
      { seq: number; id: string }[]
    >;
    const rows = page[example.path] ?? [];
    if (rows.length === 0) return ids;
    ids.push(...rows.map(({ id }) => id));
    from = (rows.at(-1)?.seq ?? from) + 1;
  }
}

function ask(
  host: Host,
  { port, path }: Example,
  query: string,
  post?: { agent: Agent; body: string },
): Promise<string> {
  return new Promise((resolve, reject) => {
    const how =
      post === undefined
        ? { agent: false }
        : { agent: post.agent, method: 'POST', headers: { 'content-type': 'application/json' } };
    const sent = request(
      { host: host.address, port, path: `/${path}${query}`, signal: AbortSignal.timeout(PATIENCE_MS), ...how },
      (answer) => {
        let text = '';
        answer.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
        answer.on('error', reject).on('end', () => {
          if ((answer.statusCode ?? 500) < 300) resolve(text);
          else reject(new Error(`${answer.statusCode} ${text.slice(0, 200).trim()}`));
        });
      },
    );
    sent.on('error', reject).end(post?.body);
  });
}
