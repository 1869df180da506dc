import { lstatSync } from 'node:fs';
import { processFiles } from './process-files.ts';
import { readTicket, type Ticket } from './ticket.ts';

/** Caches parsed tickets until their files change, because each status request reads the tickets of all services. */
export class TicketCache {
  readonly #runtime: string;
  readonly #known = new Map<string, { readonly file: string; readonly stamp: string; readonly ticket: Ticket }>();

  constructor(runtime: string) {
    this.#runtime = runtime;
  }

  /** `null` if the ticket is missing or damaged. */
  of(activation: string): Ticket | null {
    const cached = this.#known.get(activation);
    const file = cached?.file ?? processFiles(this.#runtime, activation).ticket;
    const stats = lstatSync(file, { throwIfNoEntry: false });
    const stamp = `${stats?.ino} ${stats?.size} ${stats?.ctimeMs}`;
    if (cached?.stamp === stamp) return cached.ticket;
    this.forget(activation);
    const ticket = readTicket({ ticket: file });
    if (ticket === null || ticket === 'damaged') return null;
    this.#known.set(activation, { file, stamp, ticket });
    return ticket;
  }

  forget(activation: string): void {
    this.#known.delete(activation);
  }
}
