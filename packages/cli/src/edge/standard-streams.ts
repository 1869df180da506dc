import type { ExecInput } from '@idunn/client';

type Signal = Extract<ExecInput, { kind: 'signal' }>['signal'];
const SIGNALS: readonly Signal[] = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'];

/** The size of our terminal; `null` if any standard stream is redirected, whose bytes must stay as they are. */
export function windowSize(): { readonly columns: number; readonly rows: number } | null {
  const { stdin, stdout, stderr } = process;
  return stdin.isTTY && stdout.isTTY && stderr.isTTY ? { columns: stdout.columns, rows: stdout.rows } : null;
}

/** Resolves when the bytes are out, so that a slow reader slows the command down. */
export const writeBytes = (to: 'stdout' | 'stderr', bytes: Buffer): Promise<void> =>
  new Promise((resolve) => void process[to].write(bytes, () => resolve()));

/**
 * Hands this process's input, signals and window size to `send`, until the returned function is called. `send` answers
 * whether more is taken. With `isRaw`, keys such as Ctrl-C travel as bytes to the terminal at the other end.
 */
export function lendStreams(isRaw: boolean, send: (input: ExecInput) => Promise<boolean>): () => void {
  const { stdin, stdout } = process;
  const onSignal = (signal: Signal): void => void send({ kind: 'signal', signal });
  const onResize = (): void => void send({ kind: 'resize', columns: stdout.columns, rows: stdout.rows });
  for (const signal of SIGNALS) process.on(signal, onSignal);
  if (isRaw) {
    // `io` also leaves the output alone. A Node that does not know it takes it for `true`.
    stdin.setRawMode('io' as unknown as boolean);
    stdout.on('resize', onResize);
  }
  stdin.on('data', (bytes: Buffer) => {
    stdin.pause();
    void queue({ kind: 'stdin', data: bytes.toString('base64') }).then((taken) => taken && stdin.resume());
  });
  for (const event of ['end', 'error']) stdin.on(event, () => void queue({ kind: 'end' }));
  let last = Promise.resolve(true);
  const queue = (input: ExecInput): Promise<boolean> => (last = last.then((taken) => taken && send(input)));
  return () => {
    for (const signal of SIGNALS) process.off(signal, onSignal);
    stdout.off('resize', onResize);
    if (isRaw && !stdin.destroyed) stdin.setRawMode(false);
    stdin.destroy();
  };
}
