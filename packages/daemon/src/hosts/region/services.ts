import type { Deployable, EngineApi, SealedPlan } from '@idunn/authority';
import { type Digest, type Outcome, ok, refusal, refused, unknown } from '@idunn/kernel';
import type { Services } from '@idunn/region';
import type { PackageService } from '@idunn/replication/packages';

export interface ServicesDeps {
  readonly engine: Pick<EngineApi, 'moves'>;
  /** The plan and the sealed release of an installed package, on this machine. A repeat is quick. */
  readonly sealPackage: (service: string, release: Digest) => Promise<Outcome<SealedPlan>>;
  readonly dataVersion: PackageService['dataVersion'];
}

/** Adapts this machine's engine to the `Services` port of the region's claims. */
export function createServices({ engine: { moves }, sealPackage, dataVersion }: ServicesDeps): Services {
  /** Prepared releases by service. The next arrival starts one without reading its package again. */
  const prepared = new Map<string, { readonly release: Digest; readonly subject: Deployable }>();
  /** Counts each service's leaves, so that a leave also cancels an arrival that is still sealing. */
  const leaves = new Map<string, number>();
  const seal = (service: string, release: Digest): Promise<Outcome<Deployable>> =>
    moves.prepare(service, () => sealPackage(service, release));

  return {
    read: (service) => moves.read(service).catch((fault: unknown) => unknown(String(fault))),

    prepare: (service, release) =>
      answered(async () => {
        prepared.delete(service);
        const subject = await seal(service, release);
        if (!subject.ok) return subject;
        const staged = await moves.stage(service, subject.value);
        // A revoked build's data must still move, or no machine could deploy the fix. Its arrival is refused (I13).
        if (!staged.ok && staged.refusal.code !== 'release-revoked') return staged;
        prepared.set(service, { release, subject: subject.value });
        return ok('prepared');
      }),

    arrive: (service, { stamp, release, withinMs, dataUntilMs, jobs, asleep }) =>
      answered(async () => {
        const [ready, leavesBefore] = [prepared.get(service), leaves.get(service)];
        prepared.delete(service);
        const subject = ready?.release === release ? ok(ready.subject) : await seal(service, release);
        if (!subject.ok) return subject;
        const version = await dataVersion(service, release);
        if (leaves.get(service) !== leavesBefore) {
          return refused(refusal('move-interrupted', `A later move ended the arrival of ${service}.`));
        }
        const data = dataUntilMs === undefined ? {} : { dataUntilMs };
        const arrival = { stamp, subject: subject.value, ...data, ...(jobs && { jobs }), ...(version && { version }) };
        if (asleep === undefined) return moves.arrive(service, { ...arrival, withinMs });
        const recorded = await moves.arriveAsleep(service, arrival);
        return recorded.ok ? ok({ startMs: 0 }) : recorded;
      }),

    leave(service) {
      leaves.set(service, (leaves.get(service) ?? 0) + 1);
      return answered(() => moves.leave(service));
    },

    cancelForDrain: (service) => answered(() => moves.cancelForDrain(service)),

    switchReport: (service) => moves.switchReport(service).catch((fault: unknown) => unknown(String(fault))),

    subscribe: (listener) => moves.subscribe(listener),
  };
}

/**
 * Converts a store fault into `intake-uncertain`, because the operation may or may not have started. The region
 * retries.
 */
export const answered = <T>(work: () => Promise<Outcome<T>>): Promise<Outcome<T>> =>
  work().catch((fault: unknown) => refused(refusal('intake-uncertain', String(fault))));
