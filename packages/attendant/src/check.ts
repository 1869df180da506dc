// Runs a recipe's own check beside the program on its copy.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { constants } from 'node:os';
import { z } from 'zod';
import { joinSockets } from './look-relay.ts';
import { type Address, connectTo } from './probes/address.ts';

const OUTPUT_CHARACTERS = 32_768;
/** A process that the check has left behind may hold its output open. */
const OUTPUT_END_MS = 500;

export const checkOrder = z.strictObject({ argv: z.array(z.string()).min(1), timeoutMs: z.int().positive() });

export interface CheckEnd {
  readonly ending: 'exited' | 'late' | 'unstarted';
  readonly exitCode?: number;
  /** The end of what it printed, not yet redacted. */
  readonly output: string;
}

interface Setting {
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string>>;
  /** `null` for a program that listens nowhere. */
  readonly address: Address | null;
  readonly after: (ms: number, then: () => void) => () => void;
}

/** The rehearser's parent ends whatever the check leaves running. */
export async function runCheck(
  { argv: [file = '', ...args], timeoutMs }: z.infer<typeof checkOrder>,
  { cwd, environment, address, after }: Setting,
): Promise<CheckEnd> {
  const env = { ...environment, ...(address && { IDUNN_CHECK_URL: await urlOf(address) }) };
  const child = spawn(file, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  const take = (text: string): void => {
    output += text;
    // Drop the truncated line, because half of a secret would escape the redaction.
    if (output.length > OUTPUT_CHARACTERS) output = output.slice(-OUTPUT_CHARACTERS).replace(/^.*/, '');
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', take);
  return new Promise((resolve) => {
    const withdraw = after(timeoutMs, () => {
      child.kill('SIGKILL');
      resolve({ ending: 'late', output });
    });
    child.on('error', ({ message }) => {
      withdraw();
      resolve({ ending: 'unstarted', output: message });
    });
    child.on('exit', (code, signal) => {
      withdraw();
      const exitCode = code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
      const finish = (): void => resolve({ ending: 'exited', exitCode, output });
      child.on('close', finish);
      after(OUTPUT_END_MS, finish);
    });
  });
}

/** A browser cannot reach a Unix socket, so a port of the copy's loopback leads there. */
async function urlOf(address: Address): Promise<string> {
  if (!address.socket) return `http://${address.host}:${address.port}`;
  const relay = createServer({ allowHalfOpen: true }, (client) => joinSockets(client, connectTo(address)));
  await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
}
