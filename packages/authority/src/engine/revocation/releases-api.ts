import type { Digest, Outcome, Refusal, RequiredRecord } from '@idunn/kernel';
import type { TrustVerdict } from '../../decisions/checks/trust.ts';
import type { BuildRole } from '../../decisions/revocation/uses.ts';
import type { WithPreconditions } from '../../records/preconditions.ts';
import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import type { Requester } from '../../records/requester.ts';

/** How one target uses a build. */
export interface ReleaseUse {
  readonly target: string;
  readonly role: BuildRole;
  /** The plan under which the target uses the build. */
  readonly plan: Digest;
  /** If the target serves the build: the build that `--replace` would promote. */
  readonly replacement: Digest | null;
  /** Set only by `show`, and only if the target's policy applies to the build. */
  readonly trust?: TrustVerdict;
}

/** One build's lifecycle, for display. */
export interface ReleaseView
  extends Pick<ReleaseRecord, 'build' | 'state' | 'source' | 'package' | 'sealedFor'>,
    Requester {
  /** The generation of the build's record, for preconditions. */
  readonly generation: number;
  /** When the build entered its current state, in ISO 8601. */
  readonly since: string;
  /** True if the build will be revoked as soon as no target serves it. */
  readonly replacing: boolean;
  /** Why the last `--replace` was given up. */
  readonly failure: Refusal | null;
  readonly uses: readonly ReleaseUse[];
  /** For a build that is revoked or being replaced: the targets where it is not yet confirmed gone. */
  readonly unseen: readonly { readonly target: string; readonly waitsOn: string; readonly silent?: true }[];
}

export type ReleaseCommand = Requester &
  WithPreconditions & {
    /** The digest, or its first digits. */
    readonly build: string;
    /**
     * Returns why the requester may not change this build, or `null` if allowed. Receives the build's state at the
     * commit.
     */
    readonly whyForbidden?: ((view: ReleaseView) => Refusal | null) | undefined;
  } /** `renews` records a repeat too, so that it outweighs another member's `admit` that is not known here yet. */ & (
    | { readonly verb: 'revoke'; readonly inUse?: 'stop' | 'replace' | undefined; readonly renews?: boolean }
    | { readonly verb: 'retire' }
    /** `generation` is that of the record that the requester read, so that a later revocation is not undone. */
    | { readonly verb: 'admit'; readonly generation: number }
  );

export interface ReleasesApi {
  /** The builds that a target uses, and all that are retired or revoked. The latest change first. */
  list(): Promise<readonly ReleaseView[]>;
  /** Waits at most `withinMs` for `unseen` to become empty, and not for a machine that is silent. */
  show(build: string, withinMs?: number): Promise<Outcome<ReleaseView>>;
  /**
   * Resolves once the change is durable. Idunn then completes it, even after a crash. Idempotent. This call does not
   * query clusters, so only `show` and `list` tell whether the build is gone.
   */
  change(command: ReleaseCommand): Promise<Outcome<ReleaseView & { readonly changed: boolean }>>;
  /** The records of all retired and revoked builds, and of those of `also` that are known. */
  records(also: readonly Digest[]): Promise<readonly ReleaseRecord[]>;
  /** Stores a record from another member, if `replaces` accepts the present one. Returns whether it did. */
  adopt(record: ReleaseRecord, replaces: (own: ReleaseRecord | null) => boolean): Promise<boolean>;
  /** For a grant outside a transaction: the record that its commit must require. Refuses if the build is revoked. */
  permit(build: Digest): Outcome<RequiredRecord>;
  /** Makes `show` return without waiting from now on, so that a server can close. */
  endWaits(): void;
  /** The retired and revoked builds; `undefined` while there is none. */
  readonly barred: BarredBuilds | undefined;
  /**
   * Takes down each replica of the target that serves this plan, as soon as no handover owns it. The request is kept
   * only in memory, until `null` cancels it.
   */
  takeOff(target: string, stopRequest: (Requester & { readonly plan: Digest }) | null): void;
}
