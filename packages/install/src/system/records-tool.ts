import { fileURLToPath } from 'node:url';
import type { Answer, MaintenanceOrders } from '@idunn/client';
import { withoutProgress } from '@idunn/kernel/helper';
import { runToEnd } from '@idunn/kernel/programs';
import { decline } from './decline.ts';

/** Runs the daemon's own code on a fleet's files in a separate process, so that the CLI never imports it. */
export async function maintain<Kind extends keyof MaintenanceOrders>(
  directory: string,
  kind: Kind,
  ask: MaintenanceOrders[Kind]['ask'],
  onProgress?: (text: string) => void,
): Promise<Answer<MaintenanceOrders[Kind]['answer']>> {
  const program = fileURLToPath(import.meta.resolve('@idunn/daemon/maintenance'));
  let stderr = '';
  const { stdout } = await runToEnd(process.execPath, ['--no-warnings', ...process.execArgv, program], {
    input: JSON.stringify({ kind, directory, ask }),
    limitBytes: Number.POSITIVE_INFINITY,
    onStderr(text) {
      stderr = withoutProgress(stderr + text, onProgress);
    },
  });
  if (stdout.endsWith('\n')) return JSON.parse(stdout) as Answer<MaintenanceOrders[Kind]['answer']>;
  const detail = { lastOutput: stderr.trimEnd().split('\n').slice(-20) };
  return decline('daemon-failed', `${program} ended without an answer.`, { detail });
}
