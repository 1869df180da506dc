import { createInterface } from 'node:readline/promises';
import { type Readable, Writable } from 'node:stream';

/** Reads until the end or just past the limit, because a pipe may never end. */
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

/** A terminal prompt. Its input ends with a line, or only with Ctrl-D. */
export interface HiddenPrompt {
  readonly text: string;
  readonly endsWith: 'line' | 'ctrl-d';
}

/** How long to wait after a line for the rest of a paste, in milliseconds. */
const PASTE_MS = 100;

/**
 * Reads standard input. On a terminal, prompts without echo. Takes all lines of a paste, or else the shell would run
 * the rest of a key as commands. Returns `null` if the user cancels.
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
