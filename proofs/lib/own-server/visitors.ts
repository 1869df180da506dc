import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { type App, type Ask, nameOf } from './apps.ts';

const REST_MS = 150;
const ANSWER_MS = 30_000;

/** Where the apps' names lead, and the one root that their certificates must come from. */
export interface Site {
  readonly address: string;
  readonly root: string;
}

/** Two people who write to an app over HTTPS until they are stopped: one keeps a connection, one makes a new one. */
export class Visitors {
  readonly acked: string[] = [];
  readonly failures: { readonly begunMs: number; readonly endedMs: number; readonly said: string }[] = [];
  readonly app: App;
  readonly #site: Site;
  readonly #kept = new Agent({ keepAlive: true });
  readonly #loops: readonly Promise<void>[];
  #stopped = false;

  constructor(app: App, site: Site) {
    this.app = app;
    this.#site = site;
    this.#loops = [this.#loop(this.#kept), this.#loop(new Agent())];
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#loops);
    this.#kept.destroy();
  }

  /** The acknowledged writes that the app does not have. */
  async lost(): Promise<number> {
    const stored = await ask(this.app, this.#site, this.app.read);
    return this.acked.filter((id) => !stored.includes(id)).length;
  }

  async #loop(agent: Agent): Promise<void> {
    while (!this.#stopped) {
      const [id, begunMs] = [randomUUID(), performance.now()];
      await ask(this.app, this.#site, this.app.write(id), agent).then(
        () => this.acked.push(id),
        (error: unknown) => this.failures.push({ begunMs, endedMs: performance.now(), said: String(error) }),
      );
      await pause(REST_MS);
    }
  }
}

/** Answers the body of a success. Rejects otherwise, and if the certificate is not the root's for the app's name. */
export async function ask(app: App, site: Site, { body, ...asked }: Ask, agent = new Agent()): Promise<string> {
  const name = nameOf(app);
  const to = { host: site.address, servername: name, ca: site.root, agent, signal: AbortSignal.timeout(ANSWER_MS) };
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ ...to, ...asked, headers: { ...asked.headers, host: name } }, resolve)
      .on('error', reject)
      .end(body);
  });
  const [status, said] = [answer.statusCode ?? 0, await text(answer)];
  if (status < 200 || status > 299) throw new Error(`${name}${asked.path}: ${status} ${said.slice(0, 200)}`);
  return said;
}
