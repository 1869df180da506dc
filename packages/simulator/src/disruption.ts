import type { Disruption } from './scenario.ts';
import type { World } from './world/world.ts';

/** How long the disruption `observer` keeps the observer down. This is longer than a deployment may take. */
const OBSERVER_AWAY_MS = 30_000;

/** What the simulation can do to its engine and world. */
export interface FaultTarget {
  readonly world: World;
  crash(at: string): void;
  reboot(): void;
  observer(up: boolean): void;
}

/** Injects a disruption now. Returns whether it kills the engine. */
export function disrupt(faultTarget: FaultTarget, what: Disruption): boolean {
  const { world } = faultTarget;
  switch (what) {
    case 'death':
      faultTarget.crash('a disruption');
      return true;
    case 'reboot':
      faultTarget.reboot();
      return true;
    case 'incumbent':
    case 'candidate': {
      const admitted = world.ledger.of('told-admitted').at(-1)?.incarnation;
      const isMeant = (incarnation: string): boolean => (incarnation === admitted) === (what === 'incumbent');
      const victim = [...world.processes.values()].find(
        ({ alive, activation }) => alive && isMeant(activation.incarnation),
      );
      if (victim !== undefined) world.end(victim, false);
      return false;
    }
    case 'observer':
      faultTarget.observer(false);
      world.time.after(OBSERVER_AWAY_MS, () => faultTarget.observer(true));
      return false;
  }
}
