import type { AnyPlan, Binding, BindingDocument, Fleet, OpenDependency, PolicyDocument } from '@idunn/config';
import type { Clock, Digest, Ids, Outcome, Refusal, SigningKey } from '@idunn/kernel';
import type { Roots } from '../adapters/roots.ts';
import type { AuthorizationStore } from '../authorization/store.ts';
import type { LastBuilds } from '../cache/last-build.ts';
import type { ToolCaches } from '../cache/tool-caches.ts';
import type { CarriedBuilds } from '../carry/build-store.ts';
import type { PackageSource } from '../package/source.ts';
import type { HostPort, OtherMachine } from '../ports/host-port.ts';
import type { ImagePort } from '../ports/image-port.ts';
import type { InputPort } from '../ports/input-port.ts';
import type { PrebuiltPort } from '../ports/prebuilt-port.ts';
import type { ProjectPort } from '../ports/project-port.ts';
import type { RunnerPort } from '../ports/runner-port.ts';
import type { SourcePort } from '../ports/source-port.ts';
import type { BlobDigests, KeptStages, ReleaseStorePort, StagePort } from '../ports/stage-port.ts';
import type { StepCachePort } from '../ports/step-cache-port.ts';
import type { ToolPort } from '../ports/tool-port.ts';
import type { FirewallNote, PlanAccess } from './firewall.ts';

export interface ReleaseServicePorts {
  /** Returns the current fleet. Called for each plan. */
  readonly fleet: () => Fleet;
  /** Reads the current policy that a binding names. Returns `null` if the binding names none. */
  readonly policy: (bound: BindingDocument) => Promise<Outcome<PolicyDocument | null>>;
  /**
   * Set for an agent's service, which has no fleet and never plans. The daemon has already checked each package's
   * trust.
   */
  readonly buildsOnly?: true | undefined;
  readonly machine: string;
  readonly source: SourcePort;
  readonly runner: RunnerPort;
  readonly inputs: InputPort;
  readonly tools: ToolPort;
  readonly prebuilt: PrebuiltPort;
  readonly packages: PackageSource;
  /** If omitted, no binding may have an image as its source. */
  readonly images?: ImagePort | undefined;
  /** If omitted, no binding may have `[compose]`. */
  readonly projects?: ProjectPort | undefined;
  readonly stepCache: StepCachePort;
  readonly roots?: Roots;
  /** The plan and the release that serve a target, or served it last; `null` before its first admission. */
  readonly served: (target: string) => Promise<{ readonly plan: AnyPlan; readonly release: Digest } | null>;
  /** Whether the target was removed, and only its binding is left. */
  readonly isRemoved?: ((target: string) => Promise<boolean>) | undefined;
  /** Asks before the first release of a tenant's service gets the data of a removed one. */
  readonly whyNotHandedOver?: ((binding: Binding) => Promise<Refusal | null>) | undefined;
  /**
   * Chooses a provider among the candidates, based on what is admitted. `null` means none, for an optional dependency.
   */
  readonly bindProvider?: ((target: string, need: OpenDependency) => Promise<Outcome<string | null>>) | undefined;
  readonly host: HostPort;
  /** What the firewall of a plan's machine does to its public ports. */
  readonly firewall?:
    | ((plan: AnyPlan) => Promise<PlanAccess & { readonly notes: readonly FirewallNote[] }>)
    | undefined;
  /** Returns `null` if no machine with an agent has that name. */
  readonly otherMachine?: ((name: string) => Outcome<OtherMachine> | null) | undefined;
  readonly stages: StagePort;
  readonly releases: ReleaseStorePort;
  /** If omitted, every file of the source is staged. */
  readonly blobs?: BlobDigests;
  /** If omitted, a build whose steps run in its tree copies and hashes every file. */
  readonly keptStages?: KeptStages;
  /** If omitted, only the serving build is reused. */
  readonly lastBuilds?: LastBuilds;
  /** The files of a revoked build are not reused. An agent does not know of revocations. */
  readonly isRevoked?: ((build: Digest) => Promise<boolean>) | undefined;
  /** If omitted, each build begins with an empty home directory. */
  readonly toolCaches?: ToolCaches;
  readonly authorizations: Pick<AuthorizationStore, 'current'>;
  /** Builds that another fleet sealed, or that this fleet sealed earlier. */
  readonly builds: CarriedBuilds;
  /** The authority's key; it signs provenance. */
  readonly key: SigningKey;
  readonly clock: Clock;
  readonly ids: Ids;
  /** Targets sealed from installed files, each with its own binding and source. */
  readonly installed?: readonly { readonly binding: BindingDocument; readonly source: SourcePort }[];
}
