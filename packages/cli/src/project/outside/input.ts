// Something that Compose takes from outside the commit, and what `up` does about it. Pure.

/** How the server gets an input. A `null` removes it there. */
export type InputChange =
  | { readonly kind: 'file'; readonly path: string; readonly bytes: Buffer | null }
  | { readonly kind: 'variable'; readonly path: string; readonly name: string; readonly value: string | null }
  /** Gives an env file only the variables that it has here. */
  | { readonly kind: 'list'; readonly path: string; readonly names: readonly string[] }
  | { readonly kind: 'mode'; readonly path: string; readonly text: string }
  | { readonly kind: 'profile'; readonly name: string }
  | { readonly kind: 'compose-files'; readonly files: readonly string[] };

export interface FolderInput {
  /** Identifies the input from one `up` to the next. */
  readonly key: string;
  /** What the messages call it. It never holds a value. */
  readonly label: string;
  /** The path by which `--store` selects it. */
  readonly path?: string;
  /** Fingerprints of it in the folder and on the server. `null` if it is missing there. */
  readonly here: string | null;
  readonly there: string | null;
  /** Empty if Idunn cannot store it. */
  readonly changes: readonly InputChange[];
  /**
   * `store`: it is configuration, so Idunn stores it. `quiet`: the same, without a question or a word. `ask`: Idunn
   * stores it only if the user says so. `name`: Idunn cannot store it by itself, and goes on without it only by
   * consent. `name-once`: it looks like data or a build's output, so Idunn only names it when it is new.
   */
  readonly handling: 'store' | 'quiet' | 'ask' | 'name' | 'name-once';
  /** The user has asked for it with this command, so Idunn stores it without a question. */
  readonly isChosen?: boolean;
  /** Only a pattern such as `COPY . .` takes it, so Idunn goes on without it unasked. */
  readonly mayBeUnused?: boolean;
  /** A container may write to this file, so the server keeps it with the data. */
  readonly isWritable?: boolean;
  /** Says what differs. `{}` stands for the labels of all inputs that have the same sentence. */
  readonly warning?: string;
}

/** The fingerprints of a folder's inputs at its last `up`, by key. `null` if it has had none. */
export type SeenInputs = Readonly<Record<string, string>> | null;

/** `new`: a difference that the user has not heard of. `known`: the last `up` named it, or the server has changed. */
export type InputVerdict = 'same' | 'store' | 'new' | 'known';

/**
 * Idunn stores an input by itself only if the server still has what this folder had last. So an `up` never undoes an
 * `idunn env set`.
 */
export function verdictOn({ key, here, there, handling }: FolderInput, seen: SeenInputs): InputVerdict {
  const before = seen?.[key] ?? null;
  if (here === there) return 'same';
  if (seen !== null && before === here) return 'known';
  return seen !== null && before === there && (handling === 'store' || handling === 'quiet') ? 'store' : 'new';
}
