import type { RefusalAnswer, TerminalEvent, TerminalRequest } from '@idunn/client';
import type { Terminal } from '@xterm/xterm';
import { post, request } from '../../api.ts';
import { readJsonLines } from '../../json-lines.ts';
import { inputQueue } from './input.ts';

/**
 * The page acknowledges output each time it has shown this many bytes. The daemon pauses after four times as many
 * unacknowledged bytes.
 */
const REPORT_BYTES = 32 * 1024;

export type ShellChoice = Pick<TerminalRequest, 'container' | 'withLease'> & { readonly target: string };

export type ShellEnd =
  | { readonly kind: 'exited'; readonly exitCode: number | null }
  | { readonly kind: 'refused'; readonly refusal: RefusalAnswer }
  | { readonly kind: 'lost' };

const utf8Of = (text: string): string =>
  Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');

/** Connects a terminal to a new shell, and resolves when the shell ends. Aborting `signal` ends the shell. */
export async function runShell(
  terminal: Terminal,
  { target, ...choice }: ShellChoice,
  onStarted: () => void,
  signal: AbortSignal,
): Promise<ShellEnd> {
  const path = `/v1/targets/${target}/terminals`;
  const stop = new AbortController();
  const over = AbortSignal.any([signal, stop.signal]);
  const run = Promise.withResolvers<string>();
  const input = inputQueue(async (body) => {
    const answer = await post(`${path}/${await run.promise}`, body, over);
    // End the shell after a failed request. The keys may or may not have arrived, so going on could run half a command.
    if (!answer.ok) stop.abort();
  });
  terminal.onData((text) => input.type(utf8Of(text)));
  terminal.onBinary((bytes) => input.type(bytes));
  terminal.onResize(({ cols, rows }) => input.resize(cols, rows));

  let [shownBytes, reportedBytes] = [0, 0];
  const report = (): void => input.reportShown((reportedBytes = shownBytes));
  function show(data: string): void {
    const bytes = Uint8Array.from(atob(data), (character) => character.charCodeAt(0));
    terminal.write(bytes, () => {
      shownBytes += bytes.length;
      if (shownBytes - reportedBytes >= REPORT_BYTES) report();
    });
  }

  let end: ShellEnd = { kind: 'lost' };
  function take(event: TerminalEvent): void {
    switch (event.event) {
      case 'started':
        run.resolve(event.run);
        return onStarted();
      case 'ping':
        return report();
      case 'stdout':
      case 'stderr':
        return show(event.data);
      case 'ended': {
        const { refusal, exitCode } = event;
        end = refusal === null ? { kind: 'exited', exitCode } : { kind: 'refused', refusal };
      }
    }
  }

  const body = JSON.stringify({ ...choice, columns: terminal.cols, rows: terminal.rows });
  const headers = { 'content-type': 'application/json' };
  const answer = await request(path, { method: 'POST', headers, body, signal: over });
  if (!answer.ok) return { kind: 'refused', refusal: answer.refusal };
  await readJsonLines(answer.value, (events) => (events as TerminalEvent[]).forEach(take));
  stop.abort();
  return end;
}
