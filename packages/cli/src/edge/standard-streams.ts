import type { ExecInput } from '@idunn/client';

type Signal = Extract<ExecInput, { kind: 'signal' }>['signal'];
const SIGNALS: readonly Signal[] = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'];

/** The terminal's size. `null` if any standard stream is redirected, because its bytes must then pass unchanged. */
export function windowSize(): { readonly columns: number; readonly rows: number } | null {
  const { stdin, stdout, stderr } = process;
  return stdin.isTTY && stdout.isTTY && stderr.isTTY ? { columns: stdout.columns, rows: stdout.rows } : null;
}

/** Resolves once the bytes are written, so that a slow reader applies backpressure. */
export const writeBytes = (to: 'stdout' | 'stderr', bytes: Buffer): Promise<void> =>
  new Promise((resolve) => void process[to].write(bytes, () => resolve()));

/**
 * Forwards this process's input, signals and window size to `send`, until the returned function is called. `send`
 * returns whether more input is accepted. With `isRaw`, keys such as Ctrl-C go to the remote terminal as bytes.
 */
export function lendStreams(isRaw: boolean, send: (input: ExecInput) => Promise<boolean>): () => void {
  const { stdin, stdout } = process;
  const onSignal = (signal: Signal): void => void send({ kind: 'signal', signal });
  const onResize = (): void => void send({ kind: 'resize', columns: stdout.columns, rows: stdout.rows });
  for (const signal of SIGNALS) process.on(signal, onSignal);
  if (isRaw) {
    // `io` also turns off output processing. A Node version without that mode treats it as `true`.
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
