import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';

export const STEPS = ['intended', 'renamed', 'observed'] as const;
const GIVE_UP_MS = 30_000;
const STATE = `SELECT value ->> '$.state.phase' AS phase, value ->> '$.state.step' AS step
  FROM record WHERE kind = 'transaction' AND id = ?`;

/**
 * Reads the record store until a transaction has reached a step, and kills the daemon. A step lasts a millisecond, so
 * the daemon may get further: the answer is the step or phase that the store holds once the daemon is dead.
 */
export async function killAt(fleet: Fleet, pid: number, transaction: string, step: string): Promise<string> {
  const store = new DatabaseSync(join(fleet.work, 'state/records.sqlite'), { readOnly: true, timeout: 1_000 });
  try {
    const statement = store.prepare(STATE);
    const read = (): string => {
      const row = statement.get(transaction);
      return String(row?.['step'] ?? row?.['phase']);
    };
    const order: readonly string[] = [...STEPS, 'complete'];
    const deadline = performance.now() + GIVE_UP_MS;
    for (let at = read(); order.indexOf(at) < order.indexOf(step) && performance.now() < deadline; at = read()) {
      if (!order.includes(at)) await nextTurn();
    }
    process.kill(pid, 'SIGKILL');
    await until(() => isDead(pid), Boolean);
    return read();
  } finally {
    store.close();
  }
}

function isDead(pid: number): boolean {
  try {
    return /^State:\s+Z[^]*^Threads:\s+1$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return !existsSync(`/proc/${pid}`);
  }
}
