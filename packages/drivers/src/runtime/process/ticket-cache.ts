import { lstatSync } from 'node:fs';
import { processFiles } from './process-files.ts';
import { readTicket, type Ticket } from './ticket.ts';

/** Parses a ticket again only if its file has changed, because a status reads those of all services. */
export class TicketCache {
  readonly #runtime: string;
  readonly #known = new Map<string, { readonly file: string; readonly stamp: string; readonly ticket: Ticket }>();

  constructor(runtime: string) {
    this.#runtime = runtime;
  }

  /** `null` if the ticket is missing or damaged. */
  of(activation: string): Ticket | null {
    const known = this.#known.get(activation);
    const file = known?.file ?? processFiles(this.#runtime, activation).ticket;
    const about = lstatSync(file, { throwIfNoEntry: false });
    const stamp = `${about?.ino} ${about?.size} ${about?.ctimeMs}`;
    if (known?.stamp === stamp) return known.ticket;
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
