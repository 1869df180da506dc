import { type Evidence, seen, unknown } from '@idunn/kernel';
import { isSegment, keptNames } from '../activations/activation-directory.ts';
import { processFilesNamed } from './process-files.ts';
import { readTicket, type Ticket } from './ticket.ts';

/** Lists the existing launches from their tickets. A ticket never changes, so each is read once. */
export class Launches {
  readonly #runtime: string;
  #read: ReadonlyMap<string, Pick<Ticket, 'target' | 'activation'>> = new Map();

  constructor(runtime: string) {
    this.#runtime = runtime;
  }

  /**
   * The list is complete, because a ticket is written before the spawn and deleted last. An unreadable ticket could
   * belong to any target, so it makes the result unknown (I10).
   */
  async all(): Promise<Evidence<readonly Pick<Ticket, 'target' | 'activation'>[]>> {
    const kept = new Map<string, Pick<Ticket, 'target' | 'activation'>>();
    for (const name of await keptNames(this.#runtime)) {
      const known = this.#read.get(name);
      if (known !== undefined) kept.set(name, known);
      if (known !== undefined || !isSegment(name)) continue;
      const files = processFilesNamed(this.#runtime, name);
      const ticket = readTicket(files);
      if (ticket === 'damaged') return unknown(`the ticket in ${files.own} cannot be read`);
      if (ticket !== null) kept.set(name, { target: ticket.target, activation: ticket.activation });
    }
    this.#read = kept;
    return seen([...kept.values()]);
  }
}
