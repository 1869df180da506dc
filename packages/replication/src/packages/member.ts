import type { AnyPlan, Directories, Fleet, LaunchContract, SecretGrant } from '@idunn/config';
import type { Clock, Digest, KeyFile, Outcome, Timers } from '@idunn/kernel';
import type { ReleaseMover } from '@idunn/release';
import type { CarriedDataVersion } from './carried.ts';

// The parts of a region member's daemon that the code in this folder depends on.

type FleetReading = { readonly fleet: Fleet };
type SecretValues = readonly { readonly name: string; readonly bytes: Buffer }[];
type Requester = { readonly actor: string; readonly tenant: string; readonly reason?: string };

export interface MemberContext {
  readonly machine: {
    readonly user: { readonly name: string; readonly uid: number };
    readonly clock: Clock;
    readonly timers: Timers;
  };
  readonly fleet: {
    readonly last: FleetReading;
    read(): Promise<FleetReading>;
    /** Refuses if `fleet.toml` or the service's binding has a fault. */
    readFor(service: string): Promise<Outcome<FleetReading>>;
  };
  readonly directories: Directories;
  /** The machine's own key. */
  readonly authority: KeyFile;
  /** The signing keys of the services. `admit` creates a missing one. */
  readonly keyring: { admit(service: string): Promise<Outcome<KeyFile>>; remove(service: string): Promise<void> };
  readonly secrets: {
    set(service: string, values: SecretValues, by: Requester): Promise<Outcome<unknown>>;
    list(service: string): Promise<readonly { readonly name: string; readonly changedBy: string }[]>;
    remove(service: string, name: string, by: Requester): Promise<unknown>;
    removeAll(service: string, by: Requester): Promise<unknown>;
    /** The values with which an activation started. */
    readonly given: { of(activation: string): Promise<Outcome<SecretValues>> };
  };
  readonly log: Readonly<Record<'info' | 'error', (fields: object, message: string) => void>>;
}

export interface MemberRecords {
  hasTarget(service: string): Promise<boolean>;
  /** What the daemon has admitted for the service, or `null`. */
  admitted(service: string): Promise<{ readonly plan: AnyPlan; readonly activation: string | undefined } | null>;
  /** What was admitted since the service came to this machine, the latest first. Empty unless it runs here. */
  admittedSinceMove(service: string): Promise<readonly { readonly plan: AnyPlan; readonly release: Digest }[]>;
  /** `null` during a migration, or if this machine has recorded nothing about the service's data under that stamp. */
  dataVersion(service: string, stamp: number): Promise<CarriedDataVersion | null>;
  /** The version that the data will have once the running deployment has made the plan live. */
  dataVersionOnceLive(plan: AnyPlan): Promise<CarriedDataVersion | null>;
  plan(digest: Digest): Promise<AnyPlan | null>;
  /** The releases that have run on this machine, and still have a record. */
  releasesRun(service: string): Promise<readonly Digest[]>;
  /** Makes the daemon read and accept the binding files. */
  admitBindings(): Promise<Outcome<unknown>>;
  acmeSettings(): Promise<CarriedAcme | undefined>;
  /** Writes `[acme]` into a fleet.toml that has none. */
  adoptAcme(settings: CarriedAcme): Promise<Outcome<unknown>>;
}

/** One member's `[acme]` settings, in the form that is sent to other members. `ca` is the text of the `ca_file`. */
export interface CarriedAcme {
  readonly directory: string;
  readonly contact: string | null;
  readonly ca: string | null;
}

type PackCommit = (
  wanted: { readonly target: string; readonly commit: string; readonly known: readonly string[] },
  use: (pack: AsyncIterable<Uint8Array>) => Promise<Outcome<'kept'>>,
  signal: AbortSignal,
) => Promise<Outcome<'kept'>>;

/** The part of the Git driver that moves commits. */
interface MemberSource {
  readonly packPushed: PackCommit;
  readonly packFetched: PackCommit;
  hasPushed(target: string, commit: string): Promise<boolean>;
  setPushedHead(target: string, commit: string): Promise<Outcome<unknown>>;
  push(
    push: { target: string; commit: string; minimumRevision: string; preview: boolean; limitBytes: number },
    pack: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Outcome<'kept'>>;
}

type ImageFile = { readonly name: string; readonly blob: string } | { readonly name: string; readonly link: string };

/** The files of each image's archive, by the image's id. A blob is a compressed file that is named by its content. */
export type PackagedImages = Readonly<Record<Digest, ImageFile[]>>;

/** The container engine, for a runtime that keeps the images of its releases. */
export interface MemberContainers {
  describeImages(target: string, release: Digest): Promise<Outcome<PackagedImages>>;
  readBlob(name: string): AsyncIterable<Uint8Array>;
  receiveImages(
    target: string,
    release: Digest,
    arriving: { readonly images: PackagedImages; readonly download: (blob: string) => AsyncIterable<Uint8Array> },
  ): Promise<Outcome<unknown>>;
  /** Works in the background. */
  removeUnusedImages(): void;
  needs(launch: LaunchContract): Promise<Outcome<readonly string[]>>;
  lacks(needs: readonly string[]): Promise<readonly string[]>;
}

export interface MemberDrivers {
  readonly containers: MemberContainers;
  readonly source: MemberSource;
  /** Gives the container engine the image of a release, if it has one. */
  readonly fetchImage: (plan: AnyPlan, release: Digest) => Promise<Outcome<unknown>>;
  readonly mover: () => Promise<ReleaseMover>;
  readonly readSecret: (secret: SecretGrant) => Promise<Outcome<Buffer>>;
  /** Reads and stores the certificate of a name, in PEM. `take` returns whether it replaced the stored one. */
  readonly acme: { text(name: string): Promise<string | null>; take(name: string, pem: string): Promise<boolean> };
  readonly router: { reloadCertificates(): Promise<Outcome<'reloaded'>> };
}
