import type { Redactor } from '../../runtime/activations/log-file.ts';

/** A line that grows beyond this is passed on in parts. */
const HELD_BYTES = 65_536;

/** A stream without its secrets. An unfinished line is held back, because a value may be split between two chunks. */
export async function* redacted(chunks: AsyncIterable<Buffer>, redactor: Redactor): AsyncGenerator<Buffer> {
  if (redactor.longest === 0) return yield* chunks;
  let held = '';
  for await (const chunk of chunks) {
    const text = redactor.redact(held + chunk.toString('latin1'));
    const ready = Math.max(text.lastIndexOf('\n') + 1, text.length - HELD_BYTES - redactor.longest);
    held = text.slice(ready);
    if (ready > 0) yield Buffer.from(text.slice(0, ready), 'latin1');
  }
  if (held !== '') yield Buffer.from(held, 'latin1');
}
