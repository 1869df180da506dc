import type { DeepReadonly, TerminalEvent, TerminalInput } from '@idunn/client';
import { refusal, type Timers } from '@idunn/kernel';
import { type ExecSession, sendInput } from './service.ts';

export const TERMINAL_LIMITS = {
  /** The limit on output that was sent but not yet shown. After Ctrl-C, the user waits for at most this much. */
  unshownBytes: 128 * 1024,
  /** Pings also keep a proxy from closing a quiet response. */
  pingMs: 20_000,
  unansweredPings: 6,
};
/** The exit codes of a program that could not be executed, or was not found. */
const NOT_STARTED: ReadonlySet<number | null> = new Set([126, 127]);
const NO_SHELL = refusal('exec-command-missing', 'This image has no shell, so a terminal cannot open in it.', {
  remedy: 'Use a variant of the image that has `sh`, such as its alpine or debug tag.',
});
const schema = 'idunn.exec-event/v1';

/**
 * A shell that a browser shows. The connection gives too little feedback: browsers and proxies buffer megabytes, and a
 * sleeping laptop closes nothing. So the browser reports what it has shown, and its silence ends the shell.
 */
export class PageTerminal {
  readonly #session: ExecSession;
  readonly #timers: Timers;
  #sentBytes = 0;
  #shownBytes = 0;
  #unansweredPings = 0;
  #hasEnteredLine = false;
  #isAbandoned = false;
  #wake = (): void => {};

  constructor(session: ExecSession, timers: Timers) {
    this.#session = session;
    this.#timers = timers;
  }

  /** Sends the shell's events. `run` names it for input. Resolves when its end is recorded. */
  async stream(run: string, send: (event: DeepReadonly<TerminalEvent>) => void): Promise<void> {
    const { activation, stdout, ended } = this.#session;
    const ping = (): void => {
      if (++this.#unansweredPings > TERMINAL_LIMITS.unansweredPings) return this.end('caller-gone');
      send({ schema: 'idunn.terminal-ping/v1', event: 'ping' });
      cancelPing = this.#timers.after(TERMINAL_LIMITS.pingMs, ping);
    };
    let cancelPing = this.#timers.after(TERMINAL_LIMITS.pingMs, ping);
    try {
      send({ schema, event: 'started', run, activation, terminal: true });
      for await (const bytes of stdout as AsyncIterable<Buffer>) {
        while (this.#mustWait) await new Promise<void>((resolve) => (this.#wake = resolve));
        if (this.#isAbandoned) continue;
        this.#sentBytes += bytes.length;
        send({ schema, event: 'stdout', data: bytes.toString('base64') });
      }
      const end = await ended;
      // A shell also exits with these codes after a mistyped command.
      const hasNoShell = end.refusal === null && NOT_STARTED.has(end.exitCode) && !this.#hasEnteredLine;
      send({ schema, event: 'ended', ...end, ...(hasNoShell && { refusal: NO_SHELL }) });
    } finally {
      cancelPing();
    }
  }

  /** Handles one input from the browser. Returns false if the shell takes no more input. */
  async take(input: TerminalInput): Promise<boolean> {
    this.#unansweredPings = 0;
    if (input.kind === 'stdin') this.#hasEnteredLine ||= /[\r\n]/.test(atob(input.data));
    if (input.kind !== 'shown') return sendInput(this.#session, input);
    this.#shownBytes = Math.max(this.#shownBytes, Math.min(input.bytes, this.#sentBytes));
    this.#wake();
    return true;
  }

  /** Ends the shell, and discards the rest of its output. */
  end(cause: 'caller-gone' | 'daemon-stopped'): void {
    this.#isAbandoned = true;
    this.#session.end(cause);
    this.#wake();
  }

  get #mustWait(): boolean {
    return !this.#isAbandoned && this.#sentBytes - this.#shownBytes >= TERMINAL_LIMITS.unshownBytes;
  }
}
