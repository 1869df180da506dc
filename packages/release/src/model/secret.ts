/** A secret that the binding grants: its name and its source, never its value (F30). */
export type SecretGrant = FileSecret | StoredSecret | CommandSecret;

interface AnySecret {
  readonly name: string;
  /** The environment variables that get its value. Absent: none. */
  readonly variables?: readonly string[];
  /** The text around the value, for a variable that holds more, such as a URL. Absent: none does. */
  readonly around?: Readonly<Record<string, { readonly before: string; readonly after: string }>>;
  /** The service of a region with which the value of a file or a command travels. */
  readonly carriedFor?: string;
}

export interface FileSecret extends AnySecret {
  readonly file: string;
}

export interface StoredSecret extends AnySecret {
  /** The target that `idunn secret set` stored it for. */
  readonly storedFor: string;
  /** Its name there, if that target is a provider. */
  readonly storedAs?: string;
}

/** The value is what a command of the operator's prints. */
export interface CommandSecret extends AnySecret {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** What the command itself needs, such as the token of a vault. */
  readonly secrets: readonly (FileSecret | StoredSecret)[];
  readonly timeoutMs: number;
}
