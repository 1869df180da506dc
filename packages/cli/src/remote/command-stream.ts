// A command that works on the server's files runs there, over one stream of the bridge. Each message is a line of JSON.
// The laptop sends a `CommandStart`, and then one reply for each `ask`, `writeRecipe` and `grant`.
import type { Duplex } from 'node:stream';
import type { TextOutput } from '../edge/environment.ts';
import type { WorkTreeContent } from '../init/work-tree.ts';

export const COMMAND_PATH = '/command';

/** The laptop's variables that decide how output looks. */
export const DISPLAY_VARIABLES = ['LC_ALL', 'LC_CTYPE', 'LANG', 'NO_COLOR', 'TERM'];

export interface CommandStart {
  readonly argv: readonly string[];
  /** The start of a command line that reaches this fleet from the laptop. */
  readonly idunn: string;
  readonly out: Omit<TextOutput, 'write'>;
  readonly err: Omit<TextOutput, 'write'>;
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** Set if the laptop can handle a `grant` message. */
  readonly grants?: true;
  /** Only for `init`. */
  readonly workTree?: WorkTreeContent;
  /** Only for `offsite restore`. */
  readonly secrets?: string | undefined;
}

export type CommandMessage =
  | {
      readonly kind: 'out' | 'err' | 'ask' | 'writeRecipe' | 'grant';
      readonly text: string;
      readonly name?: string | undefined;
    }
  | { readonly kind: 'exit'; readonly code: number };

export const sendMessage = (stream: Duplex, message: CommandStart | CommandMessage | string | null): void =>
  void stream.write(`${JSON.stringify(message)}\n`);

/** Ends without an error if the connection breaks. */
export async function* messagesOf(stream: Duplex): AsyncGenerator {
  let line = '';
  try {
    for await (const text of stream.setEncoding('utf8') as AsyncIterable<string>) {
      const [first = '', ...others] = text.split('\n');
      line += first;
      for (const next of others) {
        yield JSON.parse(line);
        line = next;
      }
    }
  } catch {
    // Ignore the error, because the reader notices that the last message is missing.
  }
}
