import type { TerminalInput } from '@idunn/client';

/** A paste is sent in pieces, so that Ctrl-C can drop the rest. */
const PIECE_BYTES = 16 * 1024;
const CTRL_C = '\u0003';
const [PASTE_START, PASTE_END] = ['\u001b[200~', '\u001b[201~'];

export interface InputQueue {
  /** `bytes` has one character for each byte. */
  type(bytes: string): void;
  resize(columns: number, rows: number): void;
  reportShown(bytes: number): void;
}

/** Sends a terminal's input in order. Keys that are typed during one request go into the next request. */
export function inputQueue(send: (input: TerminalInput) => Promise<void>): InputQueue {
  let typed = '';
  let size: TerminalInput | null = null;
  let report: TerminalInput | null = null;
  const sendKeys = oneAtATime(send, () => {
    const resize = size;
    size = null;
    if (resize !== null || typed === '') return resize;
    const data = btoa(typed.slice(0, PIECE_BYTES));
    typed = typed.slice(PIECE_BYTES);
    return { kind: 'stdin', data };
  });
  // Reports of shown output get their own queue. Behind a paste they could block forever, because the program may read
  // more input only once its output is shown.
  const sendReport = oneAtATime(send, () => {
    const next = report;
    report = null;
    return next;
  });
  return {
    type(bytes) {
      if (bytes === CTRL_C && typed.length > PIECE_BYTES) {
        // Drop the unsent input, but keep the end marker of a paste that has begun, because the program is waiting for
        // it.
        typed = typed.split(PASTE_START)[0]?.includes(PASTE_END) ? PASTE_END : '';
      }
      typed += bytes;
      void sendKeys();
    },
    resize(columns, rows) {
      size = { kind: 'resize', columns, rows };
      void sendKeys();
    },
    reportShown(bytes) {
      report = { kind: 'shown', bytes };
      void sendReport();
    },
  };
}

function oneAtATime(send: (input: TerminalInput) => Promise<void>, next: () => TerminalInput | null) {
  let isSending = false;
  return async (): Promise<void> => {
    if (isSending) return;
    isSending = true;
    for (let input = next(); input !== null; input = next()) await send(input);
    isSending = false;
  };
}
