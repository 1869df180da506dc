import assert from 'node:assert/strict';
import type { Fleet } from './fleet.ts';

/**
 * Submits a deployment and kills the daemon as soon as its transaction is seen in the phase; answers its transaction.
 * The daemon may be further by then: `tellLast` gets the last phase that it told.
 */
export async function killIn(
  fleet: Pick<Fleet, 'client'>,
  at: { readonly pid: number; readonly target: string; readonly phase: string; readonly operation: string },
  tellLast?: (phase: string) => void,
): Promise<string> {
  const { pid, target, phase, operation } = at;
  const receipt = await fleet.client.command({ kind: 'up', operationId: operation, target, ref: null });
  assert.ok(receipt.ok, receipt.ok ? '' : receipt.refusal.reason);
  const { transaction } = receipt.value;
  const stop = new AbortController();
  let seen = false;
  let last = phase;
  for await (const followed of fleet.client.events({ transaction, signal: stop.signal })) {
    const phases =
      followed.kind === 'snapshot'
        ? followed.transaction.phases.map((one) => one.phase)
        : followed.kind === 'event' && followed.event.event === 'phase'
          ? [followed.event.phase]
          : [];
    last = phases.at(-1) ?? last;
    if (!seen && phases.includes(phase)) {
      process.kill(pid, 'SIGKILL');
      seen = true;
    }
    if (seen && (tellLast === undefined || followed.kind === 'lost')) stop.abort();
    else if (followed.kind === 'event' && followed.event.event === 'outcome') stop.abort();
  }
  assert.ok(seen, `${phase} was seen`);
  tellLast?.(last);
  return transaction;
}
