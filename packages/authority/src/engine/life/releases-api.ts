import type { Digest, Outcome, Refusal, RequiredRecord } from '@idunn/kernel';
import type { TrustVerdict } from '../../decisions/checks/trust.ts';
import type { BuildRole } from '../../decisions/life/uses.ts';
import type { WithPreconditions } from '../../records/preconditions.ts';
import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import type { Requester } from '../../records/requester.ts';

/** What one target does with a build. */
export interface ReleaseUse {
  readonly target: string;
  readonly role: BuildRole;
  /** The plan under which it has the build. */
  readonly plan: Digest;
  /** Where it serves the build: what `--replace` would promote. */
  readonly replacement: Digest | null;
  /** Only from `show`, and only where the target's policy says anything of the build. */
  readonly trust?: TrustVerdict;
}

/** The life of one build as people see it. */
export interface ReleaseView
  extends Pick<ReleaseRecord, 'build' | 'state' | 'source' | 'package' | 'sealedFor'>,
    Requester {
  /** Of its record; for preconditions. */
  readonly generation: number;
  /** ISO 8601, when it got its state. */
  readonly since: string;
  /** It is revoked as soon as no target serves it. */
  readonly replacing: boolean;
  /** Why the last `--replace` was given up. */
  readonly failure: Refusal | null;
  readonly uses: readonly ReleaseUse[];
  /** Of a build that is revoked or being replaced: each target where it is not yet seen to be gone. */
  readonly unseen: readonly { readonly target: string; readonly waitsOn: string; readonly silent?: true }[];
}

export type ReleaseCommand = Requester &
  WithPreconditions & {
    /** The digest, or its first digits. */
    readonly build: string;
    /** Says why the requester may not change this build, as it is in the very commit; `null` if it may. */
    readonly whyForbidden?: ((view: ReleaseView) => Refusal | null) | undefined;
  } & (
    | { readonly verb: 'revoke'; readonly inUse?: 'stop' | 'replace' | undefined }
    | { readonly verb: 'retire' }
    /** `generation`: of the record that the requester has read, so that no later revocation is taken back. */
    | { readonly verb: 'admit'; readonly generation: number }
  );

export interface ReleasesApi {
  /** The builds that a target uses, and all that are retired or revoked. The latest change first. */
  list(): Promise<readonly ReleaseView[]>;
  /** Waits at most `withinMs` for `unseen` to become empty, and not for a machine that is silent. */
  show(build: string, withinMs?: number): Promise<Outcome<ReleaseView>>;
  /** Answers once the change is durable. Idunn then finishes it, also after a crash. A repeat changes nothing. */
  change(command: ReleaseCommand): Promise<Outcome<ReleaseView & { readonly changed: boolean }>>;
  /** For a grant outside a transaction: what its commit must require, unless the build is revoked. */
  permit(build: Digest): Outcome<RequiredRecord>;
  /** From now on `show` waits for nothing, so that a server can close. */
  endWaits(): void;
  /** The retired and revoked builds; `undefined` while there is none. */
  readonly barred: BarredBuilds | undefined;
  /**
   * Takes each replica of a target down that serves this plan, as soon as no handover owns it. The wish is in memory
   * only, and stands until `null` takes it back.
   */
  takeOff(target: string, wish: (Requester & { readonly plan: Digest }) | null): void;
}
