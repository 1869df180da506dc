import type { IncidentCode } from '../../model/incident-code.ts';
import type { Helper } from '../../ports/link-port.ts';
import { WHOLE_FLEET } from '../../stops/record.ts';
import type { EngineCore } from '../core.ts';

const LOST = {
  observer: 'observer-unreachable',
  router: 'router-unreachable',
  attendant: 'attendant-unreachable',
  'file-server': 'file-server-unreachable',
} as const satisfies Record<Helper, IncidentCode>;

/** After a boot the observer restarts like any target, while the machine is busy starting everything else. */
const BOOT_GRACE_MS = 60_000;

/**
 * Reports lost links to the fleet's helper programs as fleet incidents. No decision depends on this: callers query the
 * programs directly. `observed` returns whether an observer was admitted. If none was, its link does not count as lost.
 */
export class LinkWatch {
  readonly #core: EngineCore;
  readonly #observed: () => boolean;
  /** Set while the observer is awaited after a boot. */
  #cancelGrace: (() => void) | null = null;

  constructor(core: EngineCore, observed: () => boolean) {
    this.#core = core;
    this.#observed = observed;
  }

  /** `booted`: the observer last ran before this boot. */
  start(booted: boolean): void {
    if (booted) {
      this.#cancelGrace = this.#core.ports.timers.after(BOOT_GRACE_MS, () => {
        this.#endGrace();
        this.look();
      });
    }
    for (const link of Object.values(this.#core.ports.links ?? {})) {
      link.onStanding(() => {
        if (link.standing().kind === 'down') void this.#core.disks?.look();
        this.look();
      });
    }
    this.look();
  }

  look(): void {
    if (this.#core.stopped) return;
    const causes = new Map<IncidentCode, string>();
    const unsure = new Set<IncidentCode>();
    for (const helper of Object.keys(LOST) as Helper[]) {
      const standing = this.#core.ports.links?.[helper]?.standing();
      const isObserver = helper === 'observer';
      if (isObserver && standing?.kind === 'up') this.#endGrace();
      if (standing?.kind === 'trying' || (isObserver && this.#cancelGrace !== null)) unsure.add(LOST[helper]);
      else if (standing?.kind === 'down' && (!isObserver || this.#observed()))
        causes.set(LOST[helper], standing.because);
    }
    const full = this.#core.disks?.full ?? null;
    if (full !== null) {
      // The observer exits when it cannot write its records. A restart would not help, so report the full disk instead.
      const isObserverLost = causes.delete(LOST.observer);
      if (isObserverLost) unsure.add(LOST.observer);
      causes.set('disk-full', isObserverLost ? `${full}; the observer does not answer` : full);
    }
    this.#core.incidents.report(WHOLE_FLEET, causes, 'links', unsure);
  }

  stop(): void {
    this.#endGrace();
  }

  #endGrace(): void {
    this.#cancelGrace?.();
    this.#cancelGrace = null;
  }
}
