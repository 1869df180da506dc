import { machineFor } from '../../ports/engine-ports.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';

/**
 * Tells the router which replicas are degraded or silent. A replica that fails fast has the fewest open requests, and
 * would otherwise get the most traffic. The router keeps this list only in memory, and the route's members do not
 * change.
 */
export class ReplicaEjection {
  readonly #core: EngineCore;
  readonly #actorsOf: (target: string) => readonly TargetActor[];
  readonly #known = new Map<string, { readonly activations: readonly string[]; isSent: boolean }>();

  constructor(core: EngineCore, actorsOf: (target: string) => readonly TargetActor[]) {
    this.#core = core;
    this.#actorsOf = actorsOf;
  }

  look(target: string): void {
    const { ports, library } = this.#core;
    const actors = this.#actorsOf(target);
    if (actors.length < 2) return void this.#known.delete(target);
    const admitted = actors.flatMap(({ record }) => record?.value.admitted ?? []);
    const route = admitted[0] === undefined ? undefined : library.currentPlan(admitted[0].plan)?.route?.name;
    if (route === undefined || this.#core.machines?.of(target)?.isResponsive === false) return;

    const before = this.#known.get(target);
    const activations = admitted.flatMap(({ incarnation, document: { activation } }) => {
      const report = ports.observerFor(target).read(incarnation);
      const present = report.kind === 'seen' && report.value.activation === activation ? report.value.present : null;
      // Without a report about this launch, keep the previous decision about it (I10).
      if (present === null) return before?.activations.includes(activation) === true ? [activation] : [];
      return present.fresh && present.state === 'active' ? [] : [activation];
    });
    if (before?.isSent === true && before.activations.join() === activations.join()) return;

    const ejected = { activations, isSent: true };
    this.#known.set(target, ejected);
    // If the router refuses the list, the observer's next report sends it again.
    const proxy = machineFor(ports, target).route;
    proxy.shun?.(route, activations).then(
      (sent) => (ejected.isSent = sent.ok),
      (fault: unknown) => this.#core.fault(fault, target),
    );
  }

  /** Sends every list again, because a router may have restarted. */
  resend(): void {
    for (const [target, ejected] of this.#known) {
      ejected.isSent = false;
      this.look(target);
    }
  }
}
