import { randomUUID } from 'node:crypto';
import { Agent, request } from 'node:https';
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
    this.#loops = [this.#loop(this.#kept), this.#loop(false)];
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

  async #loop(agent: Agent | false): Promise<void> {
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
export function ask(app: App, site: Site, { body, ...asked }: Ask, agent: Agent | false = false): Promise<string> {
  const name = nameOf(app);
  const to = { host: site.address, servername: name, ca: site.root, agent, timeout: ANSWER_MS };
  return new Promise((resolve, reject) => {
    const sent = request({ ...to, ...asked, headers: { ...asked.headers, host: name } }, (answer) => {
      answer.toArray().then((chunks) => {
        const [status, text] = [answer.statusCode ?? 0, Buffer.concat(chunks).toString()];
        if (status >= 200 && status < 300) resolve(text);
        else reject(new Error(`${name}${asked.path}: ${status} ${text.slice(0, 200)}`));
      }, reject);
    });
    sent.on('timeout', () => sent.destroy(new Error(`${name}: no answer`)));
    sent.on('error', reject).end(body);
  });
}
