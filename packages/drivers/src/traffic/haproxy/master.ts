import { connect } from 'node:net';
import { isErrno, type Outcome, ok, pause, refusal, refused, type Timers } from '@idunn/kernel';

const ANSWER_MS = 5_000;
const RELOAD_MS = 12_000;
const LOOK_MS = 10;
const ALERTS_SHOWN = 3;

export interface Processes {
  readonly master: number;
  readonly version: string;
  readonly reloads: number;
  readonly failedReloads: number;
  /** The worker that takes new connections. */
  readonly current: number;
  /** Workers from before a reload. They finish their requests, and their servers cannot be changed. */
  readonly old: readonly number[];
}

/** A row of `show stat`, by the names of its columns. */
export type StatRow = Readonly<Record<string, string | undefined>>;

/** HAProxy's master socket: the runtime API of every worker, and the reload. */
export class Master {
  readonly #socket: string;
  readonly #timers: Timers;

  constructor(socket: string, timers: Timers) {
    this.#socket = socket;
    this.#timers = timers;
  }

  /** Sends commands to a worker and returns its output. `set var` counts as experimental in HAProxy 2.6. */
  tell(worker: number, ...commands: readonly string[]): Promise<Outcome<string>> {
    return this.#ask(['experimental-mode on', ...commands.map((command) => `@!${worker} ${command}`)].join('; '));
  }

  async processes(): Promise<Outcome<Processes>> {
    const said = await this.#ask('show proc');
    if (!said.ok) return said;
    const [, master, reloads, failed, version] =
      /^(\d+) +master +(\d+) \[failed: (\d+)\] +\S+ +(\S+)/m.exec(said.value) ?? [];
    const [current, ...old] = [...said.value.matchAll(/^(\d+) +worker /gm)].map(([, pid]) => Number(pid));
    if (version === undefined || current === undefined) {
      return this.#away('it names no worker, or is not the master socket of HAProxy 2.6 or newer');
    }
    return ok({
      master: Number(master),
      version,
      reloads: Number(reloads),
      failedReloads: Number(failed),
      current,
      old,
    });
  }

  /**
   * The rows of a backend's servers, plus its own `BACKEND` row. Empty if the worker has no such backend, or has
   * exited.
   */
  async stat(worker: number, backend: string): Promise<Outcome<readonly StatRow[]>> {
    const said = await this.tell(worker, `show stat ${backend} 6 -1`);
    if (!said.ok) return said;
    if (/^(?:No such proxy|Can't find the target PID)/m.test(said.value)) return ok([]);
    const [head, ...rows] = said.value.split('\n').filter((line) => line.includes(','));
    if (head?.startsWith('# pxname') !== true) return this.#away(`worker ${worker} gave no statistics`);
    const columns = head.slice(2).split(',');
    return ok(rows.map((row) => Object.fromEntries(row.split(',').map((value, index) => [columns[index], value]))));
  }

  /** A variable that the worker does not have is `undefined`. */
  async variables(worker: number, ...names: readonly string[]): Promise<Outcome<readonly (string | undefined)[]>> {
    const said = await this.tell(worker, ...names.map((name) => `get var ${name}`));
    if (!said.ok) return said;
    const values = new Map(
      [...said.value.matchAll(/^(\S+): type=\w+ value=<(.*)>$/gm)].map(([, name, is]) => [name, is]),
    );
    const answers = values.size + [...said.value.matchAll(/^Variable not found/gm)].length;
    if (answers !== names.length) return this.#away(`worker ${worker} answered "${said.value.trim()}"`);
    return ok(names.map((name) => values.get(name)));
  }

  /** Resolves once a new worker serves, or the master has kept the old one. */
  async reload(before: Processes): Promise<Outcome<Processes>> {
    // HAProxy 2.6 closes this connection without a reply, so only its process list shows the result. In 3.2 only the
    // reply shows a failure, because the count of failed reloads stays 0.
    const answer = await this.#ask('reload', RELOAD_MS);
    if (answer.ok && answer.value.startsWith('Success=0')) return notReloaded(answer.value);
    // Use a timer, because each poll takes seconds if the master is unresponsive.
    const overdue = new AbortController();
    using limit = new DisposableStack();
    limit.defer(this.#timers.after(RELOAD_MS, () => overdue.abort()));
    for (let waitedMs = 0; !overdue.signal.aborted; waitedMs += LOOK_MS) {
      const now = await this.processes();
      if (!now.ok) {
        if (now.refusal.code === 'haproxy-not-running' && waitedMs > RELOAD_MS / 10) return now;
      } else if (now.value.current !== before.current) return now;
      else if (now.value.failedReloads > before.failedReloads) break;
      await pause(this.#timers, LOOK_MS);
    }
    return notReloaded('');
  }

  #ask(line: string, limitMs: number = ANSWER_MS): Promise<Outcome<string>> {
    return new Promise((resolve) => {
      let said = '';
      const socket = connect(this.#socket).setEncoding('utf8');
      const withdraw = this.#timers.after(limitMs, () => socket.destroy(new Error(`no answer in ${limitMs} ms`)));
      socket.on('data', (text: string) => {
        said += text;
      });
      socket.on('end', () => resolve(ok(said)));
      socket.on('error', (error) => {
        const down = refusal('haproxy-not-running', `No HAProxy listens on ${this.#socket}.`);
        resolve(isErrno(error, 'ENOENT', 'ECONNREFUSED') ? refused(down) : this.#away(error.message));
      });
      socket.on('close', withdraw);
      socket.end(`${line}\n`);
    });
  }

  #away(because: string): Outcome<never> {
    return refused(refusal('haproxy-unreachable', `HAProxy cannot be asked at ${this.#socket}: ${because}.`));
  }
}

/** `said`: the answer to `reload`, which holds the messages of the failed start. */
function notReloaded(said: string): Outcome<never> {
  const alerts = [...said.matchAll(/^\[ALERT\] +\(\d+\) : (.+)$/gm)].slice(0, ALERTS_SHOWN).map(([, alert]) => alert);
  const why = alerts.length === 0 ? '' : ` It said: ${alerts.join(' ')}`;
  return refused(
    refusal('haproxy-not-reloaded', `HAProxy kept its old configuration when it was asked to reload.${why}`),
  );
}
