import type { AnyPlan, MovableRoute, RegionContract, SealedRelease, StateContract } from '@idunn/config';
import type { Digest, Outcome } from '@idunn/kernel';
import type { Packages } from '@idunn/region';

/** A package as this machine runs it: this machine's own plan, and the release sealed here under that plan. */
export interface LocalPackage {
  readonly plan: AnyPlan;
  readonly release: SealedRelease;
}

/** The port `Packages`, and what the rest of the daemon reads from a package. */
export interface RegionPackages extends Packages {
  /**
   * The stores of the package that was last stored or installed, or `null` if there is none. Read from the local disk.
   * `plan.launch.identity` names the owner of the files.
   */
  storesOf(service: string): Promise<PackagedStores | null>;
  /**
   * A package's route, without fetching its build. `null` for a service without a route. TLS certificates refer to
   * local files. Needs the bucket once per package.
   */
  routeOf(service: string, release: Digest): Promise<Outcome<MovableRoute | null>>;
  /** Installs the package unless it is here. It needs no Git, no build tool, and no network but the bucket. */
  local(service: string, release: Digest): Promise<Outcome<LocalPackage>>;
}

export interface PackagedStores {
  /** `null`: the service keeps no state. */
  readonly state: StateContract | null;
  readonly region: RegionContract;
  readonly plan: AnyPlan;
}
