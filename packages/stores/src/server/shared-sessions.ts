import { type Timers, Turns } from '@idunn/kernel';
import type { ClosableSession, Session } from './session.ts';

const IDLE_LIMIT_MS = 60_000;

interface Shared {
  readonly opening: Promise<ClosableSession>;
  connection?: ClosableSession;
  cancelClose?: () => void;
}

/** One connection for each URL, shared by its states. So each statement must be short, and a whole transaction. */
export class SharedSessions {
  readonly #timers: Timers;
  readonly #open: (url: string) => Promise<ClosableSession>;
  readonly #shared = new Map<string, Shared>();
  readonly #turns = new Turns();
  /** The URL that each state root used last. */
  readonly #urls = new Map<string, string>();
  #isClosed = false;

  constructor(timers: Timers, open: (url: string) => Promise<ClosableSession>) {
    this.#open = open;
    this.#timers = timers;
  }

  of(url: string, root = ''): Session {
    this.#urls.set(root, url);
    return { query: (text, values) => this.#query(url, text, values) };
  }

  /** Closes the state's connection after its pending statements, so that the server may sleep. Others connect again. */
  async release(root: string): Promise<void> {
    const url = this.#urls.get(root);
    this.#urls.delete(root);
    if (url !== undefined) await this.#close(url, (close) => this.#turns.take(url, close));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#shared.keys()].map((url) => this.#close(url)));
  }

  async #query<Row>(url: string, text: string, values?: readonly unknown[]): Promise<readonly Row[]> {
    const known = this.#shared.get(url);
    known?.cancelClose?.();
    const shared: Shared =
      known === undefined || known.connection?.isOpen() === false ? { opening: this.#open(url) } : known;
    this.#shared.set(url, shared);
    shared.cancelClose = this.#timers.after(IDLE_LIMIT_MS, () => void this.#close(url));
    try {
      const connection = await shared.opening;
      shared.connection = connection;
      return await this.#turns.take(url, () => connection.query<Row>(text, values));
    } finally {
      if ((this.#isClosed || !shared.connection) && this.#shared.get(url) === shared) await this.#close(url);
    }
  }

  async #close(url: string, when = (close: () => Promise<void>) => close()): Promise<void> {
    const shared = this.#shared.get(url);
    this.#shared.delete(url);
    shared?.cancelClose?.();
    const connection = await shared?.opening.catch(() => null);
    if (connection) await when(() => connection.close());
  }
}
