import { type AnyPlan, containersOf, IMAGE_ORIGIN, type Plan, traitsOf } from '@idunn/config';
import {
  canonicalJson,
  type Digest,
  digestBytes,
  type Outcome,
  ok,
  refusal,
  refused,
  type SigningKey,
  signEnvelope,
  verificationKey,
  verifyEnvelope,
} from '@idunn/kernel';
import type { Needs } from '@idunn/region';
import { hostInterpreters } from '@idunn/release';
import { filesOf, hexOf, readText } from './files.ts';
import type { CarriedAcme, PackagedImages } from './member.ts';

/** A member's signed description of a release that it sealed. The digest of the signed bytes identifies the package. */
export interface PackageManifest {
  readonly schema: 'idunn.package/v1';
  /** The raw public key of the member that signed. */
  readonly signer: string;
  /** The CPU architecture, as in `process.arch`. */
  readonly architecture: string;
  /** Whether the signing daemon ran as root. */
  readonly isRoot: boolean;
  /** The signing machine's fleet directory. */
  readonly fleetRoot: string;
  readonly plan: AnyPlan;
  /** The text of the binding file. */
  readonly binding: string;
  readonly build: Digest;
  readonly provenance: Digest;
  /** The ACME settings, if the route gets its certificates by ACME. A later home needs them for renewals. */
  readonly acme?: CarriedAcme;
  /** Format 4. The images that travel beside the build. */
  readonly images?: PackagedImages;
  /** Format 4. What the container engine of another member must be like. */
  readonly engineNeeds?: readonly string[];
}

const PAYLOAD_TYPE = 'application/vnd.idunn.package+json';
const LIMIT_BYTES = 8 * 1_048_576;

/** Packages that differ only in their binding share one build. */
export const PACKAGE_KEYS = {
  manifests: (service: string): string => `packages/${service}/`,
  manifest: (service: string, release: Digest): string => `packages/${service}/${hexOf(release)}`,
  builds: (service: string): string => `builds/${service}/`,
  build: (service: string, build: Digest): string => `builds/${service}/${hexOf(build)}`,
  /** The documents of the OCI package that a release came from. They are deleted like a build. */
  documents: (service: string, release: Digest): string => `builds/${service}/${hexOf(release)}.documents`,
  /** The packs of pushed commits. They are deleted like a build too. */
  commits: (service: string): string => `builds/${service}/commits/`,
  /** The blobs of images, each named by its content. They are deleted like a build too. */
  images: (service: string): string => `builds/${service}/images/`,
} as const;

export const signManifest = (manifest: PackageManifest, key: SigningKey): string =>
  canonicalJson(signEnvelope(manifest, [key], PAYLOAD_TYPE));

/** Parses a manifest without verifying it. The text must have been verified or signed here. */
export const manifestIn = (text: string): PackageManifest =>
  JSON.parse(Buffer.from(JSON.parse(text).payload, 'base64').toString());

export async function keptManifest(state: string, service: string, release: Digest): Promise<PackageManifest | null> {
  const text = await readText(filesOf(state, service).manifest(release));
  return text === null ? null : manifestIn(text);
}

/** Proves that a text is the package `release` of `service`, signed by the key that it names. */
export function openManifest(text: string, service: string, release: Digest): Outcome<PackageManifest> {
  const damaged = (why: string): Outcome<never> =>
    refused(refusal('package-damaged', `The package ${release} of ${service} ${why}.`));
  if (digestBytes(text) !== release) return damaged('has other bytes than its digest says');
  try {
    const manifest = manifestIn(text);
    if (manifest.schema !== 'idunn.package/v1') return damaged('is of a format that this version does not read');
    const keys = [verificationKey(manifest.signer)];
    const signed = verifyEnvelope({
      envelope: JSON.parse(text),
      keys,
      payloadType: PAYLOAD_TYPE,
      limitBytes: LIMIT_BYTES,
    });
    if (!signed.ok) return damaged('has no valid signature');
    return manifest.plan.target === service ? ok(manifest) : damaged(`is one of ${manifest.plan.target}`);
  } catch {
    return damaged('cannot be read');
  }
}

/** The CPU architecture is listed among the interpreters, so that a member can report that it lacks it. */
export const architectureNeed = (architecture: string): string => `arch:${architecture}`;

/**
 * A marker that is listed among the programs that a service needs. An older member takes it for a program that it
 * lacks, and so is never chosen for the service.
 */
export const NEWER_IDUNN = 'a newer Idunn';

/** Whether a need is one of `engineNeeds`, about which only the container engine can be asked. */
export const isEngineNeed = (need: string): boolean => need.startsWith('Docker ');

/** A static release has neither a launch nor a state. */
type PlanParts = Pick<Partial<Plan>, 'launch' | 'region' | 'state' | 'tools' | 'source' | 'graph'>;

/** Leaves out the programs that a member installs itself. */
function programsNeeded({ launch, tools = [], source, graph }: PlanParts): readonly string[] {
  const hasLinks = graph?.dependencies.some(({ link }) => link !== undefined) === true;
  const version = tools.length > 0 || source?.origin === IMAGE_ORIGIN || hasLinks ? [NEWER_IDUNN] : [];
  if (launch === undefined) return version;
  const paths = hostInterpreters(launch)
    .map(({ path }) => path)
    .filter((path) => !tools.some(({ directory }) => path.startsWith(`${directory}/`)));
  return [architectureNeed(process.arch), ...paths, ...version];
}

export const needsOf = (
  { launch, region, state = null, ...rest }: PlanParts,
  engineNeeds: readonly string[] = [],
): Needs => ({
  memoryBytes: containersOf(launch).reduce(
    (sum, { limits }) => sum + (limits.memoryBytes ?? 0),
    launch?.limits.memoryBytes ?? 0,
  ),
  interpreters: [...programsNeeded({ ...rest, ...(launch && { launch }) }), ...engineNeeds],
  users: launch?.identity?.users.map(({ name }) => name) ?? [],
  warmCopies: region?.warmCopies ?? 0,
  group: region?.group ?? null,
  ...(traitsOf(state).hasServer && { hasServer: true }),
  ...(region?.failsOverOnSilence && { failsOverOnSilence: true }),
  ...(region?.beside && { beside: region.beside }),
  ...(launch === undefined && { isSite: true }),
  ...(region?.storeIn && { storeIn: region.storeIn }),
});
