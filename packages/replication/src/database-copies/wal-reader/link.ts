import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pause, SMALL_HEAP, type Timers } from '@idunn/kernel';
import { ControlLink, outcomeOf, startHelper } from '@idunn/kernel/helper';
import { WAL_READER_VERSION, type WalReaderProtocol } from './protocol.ts';

const MAIN = fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? './main.ts' : './main.js', import.meta.url));
const NAME = { name: 'WAL reader', unreachable: 'copy-failed', lost: 'copy-failed' } as const;
const ANSWER_MS = 30_000;
const GONE = { everyMs: 10, times: 500 } as const;

type Asks = WalReaderProtocol['asks'];

/** The daemon's client for the WAL reader. Starts the process on demand if none runs. */
export class WalReaderLink {
  readonly #link: ControlLink<WalReaderProtocol>;
  readonly #timers: Timers;
  readonly #files: { readonly control: string; readonly lock: string; readonly log: string };
  #reaching: Promise<void> | null = null;
  #isClosed = false;

  constructor(places: { readonly directory: string; readonly runDirectory: string }, timers: Timers) {
    // The files keep their released names, so that a new daemon finds the process that an older one started.
    const control = join(places.runDirectory, 'guard.sock');
    this.#files = { control, lock: join(places.directory, 'guard.lock'), log: join(places.directory, 'guard') };
    this.#timers = timers;
    const unheard = { state: () => {}, notice: () => {} };
    this.#link = new ControlLink({ ...NAME, ...unheard, controlSocket: control, greeting: {}, timers });
  }

  /** Throws if the WAL reader refuses or does not reply. */
  async ask<O extends keyof Asks>(op: O, ask: Asks[O], withinMs = ANSWER_MS): Promise<WalReaderProtocol['answers'][O]> {
    this.#reaching ??= this.#reach().finally(() => {
      this.#reaching = null;
      if (this.#isClosed) this.#link.close();
    });
    await this.#reaching;
    const answer = outcomeOf(await this.#link.call(op, ask, withinMs), NAME);
    if (!answer.ok) throw new Error(answer.refusal.reason);
    return answer.value;
  }

  async #reach(): Promise<void> {
    if (this.#isClosed) throw new Error('the daemon is ending');
    const running = await this.#link.connect();
    if (running.ok && running.value.version === WAL_READER_VERSION) return;
    if (running.ok) await this.#endRunning();
    else if (this.#link.isMute) throw new Error(running.refusal.reason);
    const { control, lock, log } = this.#files;
    const source = MAIN.endsWith('.ts') ? ['--conditions=source'] : [];
    const argv = [process.execPath, '--no-warnings', ...source, MAIN, '--control', control, '--lock', lock] as const;
    const launch = { name: NAME.name, argv, environment: SMALL_HEAP, files: [control, lock], logFile: log };
    const started = await startHelper({ ...launch, failed: 'copy-failed' }, this.#timers);
    const reached = await this.#link.connect();
    if (!reached.ok) throw new Error((started.ok ? reached : started).refusal.reason);
  }

  async #endRunning(): Promise<void> {
    await this.#link.call('end', {}, ANSWER_MS);
    for (let look = 0; look < GONE.times && this.#link.hello !== null; look++) await pause(this.#timers, GONE.everyMs);
    this.#link.close();
  }

  /** Ends the WAL reader, if one runs. */
  async end(): Promise<void> {
    this.#isClosed = true;
    await this.#reaching?.catch(() => {});
    if ((await this.#link.connect()).ok) await this.#endRunning();
  }

  close(): void {
    this.#isClosed = true;
    this.#link.close();
  }
}
