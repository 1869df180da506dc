import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { type Outcome, ok, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type ListenAddress, writeDurably } from '@idunn/release';
import { z } from 'zod';
import { isErrno } from '../../system/errors.ts';
import { Turns } from '../../system/turns.ts';
import type { Nft } from './nft.ts';
import { type Allows, replaceTable, tableOf } from './table.ts';

/** So long a flush keeps new connections out, at most. A client repeats its SYN for longer. */
const RECONCILE_MS = 2_000;

const endpoint = z.object({ host: z.union([z.ipv4(), z.ipv6()]), port: z.int() });
const recorded = z.object({ schema: z.literal('idunn.firewall/v1'), allows: z.record(z.string(), z.array(endpoint)) });

export interface FirewallOptions {
  readonly fleet: string;
  /** The allows. It exists for as long as the table may. */
  readonly file: string;
  readonly nft: Nft;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/** Keeps Idunn's table as the record says, over flushes and reboots. */
export class FirewallKeeper {
  readonly #options: FirewallOptions;
  readonly #turns = new Turns();
  #allows: Allows = {};
  /** How nft listed the table once it was written; `null`: it has to be written. */
  #listing: string | null = null;
  #fault: Refusal | null = null;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(options: FirewallOptions) {
    this.#options = options;
  }

  /** Why the table is not as recorded; `null`: it is. */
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

  /** Durable before the table changes (I6). Answers whether anything is new. */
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

  /** Writes the table where it differs, and looks again for as long as there is something to keep. */
  reconcile(): Promise<void> {
    return this.#turns.take('', async () => {
      const kept = await this.#keep();
      this.#fault = kept.ok ? null : kept.refusal;
      this.#cancelTimer?.();
      if (this.#isClosed || (kept.ok && kept.value === 'gone')) return;
      this.#cancelTimer = this.#options.timers.after(RECONCILE_MS, () => void this.reconcile());
    });
  }

  /** The table stays: the routes serve on without the daemon. */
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
      // A file that stays only has the next daemon delete the table again.
      await removeTree(file).catch(() => undefined);
      return ok('gone');
    }
    const listed = await list();
    if (!listed.ok) return listed;
    this.#listing = listed.value;
    return ok('stands');
  }
}
