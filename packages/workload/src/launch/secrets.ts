import { IdunnError } from '../errors.ts';
import { textsOf } from './secret-texts.ts';

/** The secrets of a launch. Each is read on demand, and then redacted from logs and presences (F30). */
export class Secrets {
  readonly #names: ReadonlySet<string>;
  readonly #read: (name: string) => string;
  readonly #values = new Map<string, string>();
  /** Longest first, so that redacting a substring does not leave the rest of a longer text visible. */
  readonly #hidden: (readonly [text: string, name: string])[] = [];

  constructor(names: readonly string[], read: (name: string) => string) {
    this.#names = new Set(names);
    this.#read = read;
  }

  /** The exact content of the secret's file. Throws `IdunnError` for a name that the binding does not give. */
  value(name: string): string {
    const known = this.#values.get(name);
    if (known !== undefined) return known;
    if (!this.#names.has(name)) throw new IdunnError('workload-secret-unknown', `There is no secret named ${name}`);
    const value = this.#read(name);
    this.#values.set(name, value);
    for (const text of textsOf(value, name)) this.#hidden.push([text, name]);
    this.#hidden.sort(([left], [right]) => right.length - left.length);
    return value;
  }

  /** `text` with every value that this program has read replaced by its name. */
  redact(text: string): string {
    return this.#hidden.reduce((rest, [hidden, name]) => rest.replaceAll(hidden, `[secret ${name}]`), text);
  }
}
