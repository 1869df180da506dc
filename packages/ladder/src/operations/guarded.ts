import { messageOf, type Outcome, refusal, refused } from '@idunn/kernel';
import { type Auditing, record } from '../audit/record.ts';
import { type Clearance, requireCovers } from '../guard/clearance.ts';
import type { Slot } from '../ladder/model.ts';
import type { DataReplacement, Placed, ReleaseChanges, ReleaseOperations } from './port.ts';

/**
 * Performs one change, if `covered` (the result of a clearance check) allows it. It records the intent, makes the
 * change, and records the outcome. `change` runs only if the check passed and the intent was recorded.
 */
export async function guardedChange<T>(
  auditing: Auditing,
  covered: Outcome<Slot>,
  what: string,
  namespace: string,
  change: () => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const target = covered.ok ? covered.value.name : namespace;
  const line = { kind: 'operation', what: `${what} ${namespace}`, target } as const;
  if (!covered.ok) {
    const { code, reason } = covered.refusal;
    await record(auditing, { ...line, outcome: 'refused', detail: { code, reason } });
    return covered;
  }
  const begun = await record(auditing, { ...line, outcome: 'begun' });
  if (!begun.ok) return begun;
  const outcome = await change().catch(
    (error: unknown): Outcome<T> => ({
      ok: false,
      refusal: refusal('ladder-operation-failed', `${what} ${namespace} ended in a fault: ${messageOf(error)}.`),
    }),
  );
  const detail = outcome.ok ? {} : { code: outcome.refusal.code, reason: outcome.refusal.reason };
  const recorded = await record(auditing, { ...line, outcome: outcome.ok ? 'done' : 'failed', detail });
  return outcome.ok && !recorded.ok ? recorded : outcome;
}

type GuardedOperations = ReleaseOperations & Required<Pick<ReleaseChanges, 'scale'>>;

/** Wraps operations so that every change also checks its clearance at run time, whatever the driver does. */
export function guardedOperations(operations: ReleaseOperations, auditing: Auditing): GuardedOperations {
  const guard =
    <Request extends Placed>(name: keyof ReleaseChanges, change: Change<Request>): Change<Request> =>
    (clearance, request) =>
      guardedChange(auditing, requireCovers(clearance, request.namespace), name, request.namespace, () =>
        change(clearance, request),
      );
  const replaceData = operations.replaceData?.bind(operations);
  return {
    description: operations.description,
    currentRelease: (at) => operations.currentRelease(at),
    workloads: (at) => operations.workloads(at),
    ...(operations.charts === undefined ? {} : { charts: operations.charts.bind(operations) }),
    namespaces: () => operations.namespaces(),
    exported: (at) => operations.exported(at),
    hostOwner: (host) => operations.hostOwner(host),
    awaitRollout: (at, progress) => operations.awaitRollout(at, progress),
    setRelease: guard('setRelease', (clearance, to) => operations.setRelease(clearance, to)),
    apply: guard('apply', (clearance, to) => operations.apply(clearance, to)),
    scale: (clearance, order, progress) => {
      const { namespace, workload, replicas } = order;
      const what = `scale ${workload} to ${replicas} in`;
      return guardedChange(auditing, requireCovers(clearance, namespace), what, namespace, async () => {
        const reason = `The driver of ${operations.description} cannot scale.`;
        return operations.scale?.(clearance, order, progress) ?? refused(refusal('ladder-operation-failed', reason));
      });
    },
    ...(operations.scrubbedCopy === undefined ? {} : { scrubbedCopy: operations.scrubbedCopy.bind(operations) }),
    ...(replaceData && {
      replaceData(clearance: Clearance, order: DataReplacement) {
        const [covered, what] = [requireCovers(clearance, order.namespace), `replace the data of ${order.workload} in`];
        return guardedChange(auditing, covered, what, order.namespace, () => replaceData(clearance, order));
      },
    }),
    sleep: guard('sleep', (clearance, at) => operations.sleep(clearance, at)),
    wake: guard('wake', (clearance, at) => operations.wake(clearance, at)),
    routeHost: guard('routeHost', (clearance, to) => operations.routeHost(clearance, to)),
    dropRoute: guard('dropRoute', (clearance, at) => operations.dropRoute(clearance, at)),
  };
}

type Change<Request extends Placed> = (clearance: Clearance, request: Request) => Promise<Outcome<void>>;
