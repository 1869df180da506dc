// The steps that shut a fleet down: check that no target runs, stop the observer, and stop the helper processes.

import { type EngineApi, type Requester, releaseUp, targetOf } from '@idunn/authority';
import { type Outcome, ok, pause, refusal, refused, risingId } from '@idunn/kernel';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { listRecords, readRecord } from '../../core/records.ts';

/** How long the observer may take to stop. */
const OBSERVER_LIMIT_MS = 60_000;
const POLL_MS = 25;

/** Refuses while a target runs or has work queued. To delete the fleet, every target must have been removed. */
export async function checkAllDown({ store }: DaemonContext, remove: boolean): Promise<Outcome<'down'>> {
  const remaining = (await listRecords(store, 'target', null)).filter(
    (record) =>
      record.target !== OBSERVER_TARGET &&
      (remove || (releaseUp(record) ?? record.restart) !== null || record.queue.length + record.draining.length > 0),
  );
  if (remaining.length === 0) return ok('down');
  const names = [...new Set(remaining.map(({ target }) => targetOf(target)))].join(', ');
  return refused(refusal('fleet-not-down', `Not yet ${remove ? 'removed' : 'down'}: ${names}.`));
}

/** Takes the observer down like any target. The next daemon deploys it again. */
export async function stopObserver(context: DaemonContext, engine: EngineApi, by: Requester): Promise<Outcome<'down'>> {
  const { ids, clock, timers } = context.machine;
  const newOperation = () => ({ ...by, operationId: risingId(ids, clock, 'op') });
  // Cancel the observer's queued deployments first, because one may be waiting on a freeze. A deployment that is past
  // its fence refuses the cancellation, and ends by itself.
  for (const transaction of (await readRecord(context.store, 'target', OBSERVER_TARGET))?.queue ?? []) {
    await engine.submit({ ...newOperation(), kind: 'cancel', transaction });
  }

  const receipt = await engine.submit({ ...newOperation(), kind: 'down', target: OBSERVER_TARGET });
  if (!receipt.ok) return receipt;
  const untilMs = clock.monotonicMs() + OBSERVER_LIMIT_MS;
  for (;;) {
    const view = await engine.transaction(receipt.value.transaction);
    if (view?.result) return view.result.refusal === null ? ok('down') : refused(view.result.refusal);
    if (clock.monotonicMs() > untilMs) {
      return refused(
        refusal('fleet-not-down', `The observer has not stopped: ${view?.waitingOn?.what ?? view?.phase}.`),
      );
    }
    await pause(timers, POLL_MS);
  }
}

/** Asks the helpers to exit, and returns their process ids. None is started again. */
export async function stopHelpers({ hosts }: Drivers): Promise<Outcome<Record<string, number>>> {
  const routerStatus = await hosts.local.router.look();
  if (!routerStatus.ok) return routerStatus;
  const attendantPid = await hosts.local.teardown.stopAttendant();
  if (!attendantPid.ok) return attendantPid;
  const fileServerPid = await hosts.local.teardown.stopTraffic();
  if (!fileServerPid.ok) return fileServerPid;
  return ok({
    router: routerStatus.value.pid,
    ...(attendantPid.value === null ? {} : { attendant: attendantPid.value }),
    ...(fileServerPid.value === null ? {} : { 'file server': fileServerPid.value }),
  });
}
