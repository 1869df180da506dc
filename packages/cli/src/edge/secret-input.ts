import { createInterface } from 'node:readline/promises';
import { type Readable, Writable } from 'node:stream';

/** Reads until the end, or until there is more than the limit: a pipe may never end. */
export async function readUpTo(chunks: AsyncIterable<Buffer>, limitBytes: number): Promise<Buffer> {
  const read: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    read.push(chunk);
    bytes += chunk.length;
    if (bytes > limitBytes) break;
  }
  return Buffer.concat(read);
}

/** How a terminal is asked. Its input ends with a line, or only with Ctrl-D. */
export interface HiddenPrompt {
  readonly text: string;
  readonly endsWith: 'line' | 'ctrl-d';
}

/** How long after a line the rest of a paste may come, in milliseconds. */
const PASTE_MS = 100;

/**
 * Standard input. A terminal is asked, and does not show what is typed. All lines of a paste are taken, or the shell
 * would run the rest of a key as commands. `null`: the person gave up.
 */
export async function readSecretInput(
  input: Readable & { readonly isTTY?: boolean },
  prompt: HiddenPrompt,
  limitBytes: number,
): Promise<Buffer | null> {
  if (input.isTTY !== true) return readUpTo(input, limitBytes);
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input, output: nowhere, terminal: true, historySize: 0 });
  process.stderr.write(prompt.text);
  const { promise, resolve } = Promise.withResolvers<Buffer | null>();
  let text = '';
  let quiet: NodeJS.Timeout | undefined;
  const taken = (): void => resolve(Buffer.from(text + reader.line));
  reader.on('line', (line) => {
    text += `${line}\n`;
    clearTimeout(quiet);
    if (prompt.endsWith === 'line') quiet = setTimeout(taken, PASTE_MS);
  });
  reader.on('SIGINT', () => resolve(null)).on('close', taken);
  const value = await promise;
  clearTimeout(quiet);
  reader.close();
  process.stderr.write('\n');
  return value;
}
