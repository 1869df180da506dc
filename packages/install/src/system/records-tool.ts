import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Answer, MaintenanceOrders } from '@idunn/client';
import { decline } from './decline.ts';

/** Runs the daemon's own code on a fleet's files in a separate process, so that the CLI never imports it. */
export async function maintain<Kind extends keyof MaintenanceOrders>(
  directory: string,
  kind: Kind,
  ask: MaintenanceOrders[Kind]['ask'],
): Promise<Answer<MaintenanceOrders[Kind]['answer']>> {
  const program = fileURLToPath(import.meta.resolve('@idunn/daemon/maintenance'));
  const child = spawn(process.execPath, ['--no-warnings', ...process.execArgv, program]);
  child.stdin.on('error', () => undefined).end(JSON.stringify({ kind, directory, ask }));
  const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
  if (out.endsWith('\n')) return JSON.parse(out) as Answer<MaintenanceOrders[Kind]['answer']>;
  const detail = { lastOutput: err.trimEnd().split('\n').slice(-20) };
  return decline('daemon-failed', `${program} ended without an answer.`, { detail });
}
