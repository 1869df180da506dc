import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ListenAddress } from '@idunn/config';
import { isErrno, type Outcome, ok, type Refusal, refusal, refused, type Timers, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { writeDurably } from '@idunn/release';
import { z } from 'zod';
import type { Nft } from './nft.ts';
import { type Allows, replaceTable, tableOf } from './table.ts';

/** The longest time that a flushed table blocks new connections. A client retries its SYN for longer than this. */
const RECONCILE_MS = 2_000;

const endpoint = z.object({ host: z.union([z.ipv4(), z.ipv6()]), port: z.int() });
const recorded = z.object({ schema: z.literal('idunn.firewall/v1'), allows: z.record(z.string(), z.array(endpoint)) });

export interface FirewallOptions {
  readonly fleet: string;
  /** The file that records the allows. It exists for as long as the table may exist. */
  readonly file: string;
  readonly nft: Nft;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/** Keeps Idunn's nftables table equal to the record, across flushes and reboots. */
export class FirewallKeeper {
  readonly #options: FirewallOptions;
  readonly #turns = new Turns();
  #allows: Allows = {};
  /** The table as nft listed it after the last write. `null` if it must be written. */
  #listing: string | null = null;
  #fault: Refusal | null = null;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(options: FirewallOptions) {
    this.#options = options;
  }

  /** Why the table differs from the record, or `null` if it matches. */
  get fault(): Refusal | null {
    return this.#fault;
  }

  get allows(): Allows {
    return this.#allows;
  }

  /** A damaged record allows nothing. Its routes then show as not allowed, until they are published again. */
  async start(): Promise<void> {
    const { file, log } = this.#options;
    try {
      this.#allows = recorded.parse(JSON.parse(await readFile(file, 'utf8'))).allows;
    } catch (error) {
      if (isErrno(error, 'ENOENT')) return;
      log(`${file} cannot be read: ${String(error)}`);
    }
    await this.reconcile();
  }

  /** Records the allows durably before the table changes (I6). Returns whether they changed. */
  record(route: string, endpoints: readonly ListenAddress[]): Promise<Outcome<boolean>> {
    if (isDeepStrictEqual(this.allowedFor(route), endpoints)) return Promise.resolve(ok(false));
    return this.#turns.take('', async () => {
      const all = Object.entries({ ...this.#allows, [route]: endpoints });
      const allows = Object.fromEntries(all.filter(([, of]) => of.length > 0));
      try {
        await writeDurably(this.#options.file, `${JSON.stringify({ schema: 'idunn.firewall/v1', allows })}\n`, 0o600);
      } catch (error) {
        return refused(refusal('firewall-not-applied', `The allows cannot be recorded: ${String(error)}`));
      }
      this.#allows = allows;
      this.#listing = null;
      return ok(true);
    });
  }

  allowedFor(route: string): readonly ListenAddress[] {
    return (Object.hasOwn(this.#allows, route) ? this.#allows[route] : undefined) ?? [];
  }

  /** Rewrites the table if it differs, and keeps polling while there is anything to maintain. */
  reconcile(): Promise<void> {
    return this.#turns.take('', async () => {
      const kept = await this.#keep();
      this.#fault = kept.ok ? null : kept.refusal;
      this.#cancelTimer?.();
      if (this.#isClosed || (kept.ok && kept.value === 'gone')) return;
      this.#cancelTimer = this.#options.timers.after(RECONCILE_MS, () => void this.reconcile());
    });
  }

  /** Leaves the table in place, because the routes keep serving without the daemon. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  async #keep(): Promise<Outcome<'stands' | 'gone'>> {
    const { fleet, file, nft, log } = this.#options;
    const list = (): Promise<Outcome<string>> => nft(['list', 'table', 'inet', tableOf(fleet)]);
    if (this.#listing !== null) {
      const listed = await list();
      if (listed.ok && listed.value === this.#listing) return ok('stands');
      log(`the table ${tableOf(fleet)} was changed or flushed, and is written again`);
      this.#listing = null;
    }
    const written = await nft(['--', ...replaceTable(fleet, this.#allows)]);
    if (!written.ok) return written;
    if (Object.keys(this.#allows).length === 0) {
      // If the file stays, the next daemon merely deletes the table again.
      await removeTree(file).catch(() => undefined);
      return ok('gone');
    }
    const listed = await list();
    if (!listed.ok) return listed;
    this.#listing = listed.value;
    return ok('stands');
  }
}
