import { SqlError } from '../connection.ts';
import { readable } from './script.ts';

const NAMED_LIMIT = 10;
/** The SQLSTATEs for a table, function, object or schema that does not exist. */
export const UNDEFINED: readonly string[] = ['42P01', '42883', '42704', '3F000'];

/** Handles what the server has refused, but not a lost connection or a lack of disk or memory. */
export const ifAnswered =
  (handle: (error: SqlError) => unknown) =>
  async (error: unknown): Promise<void> => {
    if (!(error instanceof SqlError) || /^(?:$|08|5[378]|XX)/.test(error.code ?? '')) throw error;
    await handle(error);
  };

/** Collects what a load could not bring back, as one warning for each cause. */
export class Losses {
  readonly #names = new Map<string, Set<string>>();

  add(what: string, name: string): void {
    this.#names.set(what, (this.#names.get(what) ?? new Set<string>()).add(readable(name)));
  }

  warnings(): readonly string[] {
    return [...this.#names].map(([what, names]) => {
      const more = names.size > NAMED_LIMIT ? ` and ${names.size - NAMED_LIMIT} more` : '';
      return `${what}: ${[...names].slice(0, NAMED_LIMIT).join(', ')}${more}.`;
    });
  }
}
