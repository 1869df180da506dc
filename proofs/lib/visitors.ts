import { Agent, get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';

/** One request. `status` 0: no answer came. Times are of this process's performance clock. */
export interface Visit {
  readonly client: number;
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly status: number;
  /** Of the process that answered; `null` where the answer names none. */
  readonly pid: number | null;
  readonly said: string;
}

/** Enough that a fifth of them is more than the 20 clients that a side needs. */
const CLIENTS = 250;
const REST_MS = 600;

export const isBad = ({ status }: Visit): boolean => status !== 200;

/** Clients that each come from a loopback address of their own, keep their connection, and never try twice. */
export class Visitors {
  readonly visits: Visit[] = [];
  readonly #port: number;
  readonly #clients: Promise<void>[];
  #stopped = false;

  constructor(port: number, path: string) {
    this.#port = port;
    this.#clients = Array.from({ length: CLIENTS }, async (_, client) => {
      const agent = new Agent({ keepAlive: true });
      await pause((client * REST_MS) / CLIENTS);
      for (; !this.#stopped; await pause(REST_MS)) this.visits.push(await this.visit(client, path, agent));
      agent.destroy();
    });
  }

  /** Resolves once `count` requests that were sent from now on have ended, with those. */
  async next(count = CLIENTS): Promise<readonly Visit[]> {
    const [from, nowMs] = [this.visits.length, performance.now()];
    for (; ; await pause(25)) {
      const later = this.visits.slice(from).filter(({ sentMs }) => sentMs >= nowMs);
      if (later.length >= count) return later;
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#clients);
  }

  visit(client: number, path: string, agent: Agent | false = false): Promise<Visit> {
    const sentMs = performance.now();
    return new Promise((resolve) => {
      const end = (status: number, said: string): void => {
        const pid = /"pid":(\d+)/.exec(said)?.[1];
        resolve({ client, sentMs, answeredMs: performance.now(), status, said, pid: pid ? Number(pid) : null });
      };
      const from = { localAddress: `127.0.1.${client + 1}`, agent, timeout: 30_000 };
      const sent = get({ host: '127.0.0.1', port: this.#port, path, ...from }, (response) => {
        let body = '';
        response.on('data', (piece: Buffer) => (body += piece.toString()));
        response.on('end', () => end(response.statusCode ?? 0, body)).on('error', (fault) => end(0, String(fault)));
      });
      sent.on('error', (fault) => end(0, String(fault))).on('timeout', () => sent.destroy(new Error('no answer')));
    });
  }
}
