import type { AnyPlan, SealedArtifact } from '@idunn/config';
import { plannedPrograms } from '@idunn/config/model/plan';
import { planDigest } from '@idunn/config/plan/compile';
import { canonicalJson, type Digest, type SigningKey, signEnvelope } from '@idunn/kernel';
import { z } from 'zod';
import { hasLongList, listName } from './long-lists.ts';

/** What was observed while the steps ran. */
export interface BuildObservations {
  /** The lockfiles of the profiles, by path, before any step ran. */
  readonly lockfiles: Readonly<Record<string, Digest>>;
  /** For each step, the external destinations that it connected to. */
  readonly contacted: Readonly<Record<string, readonly string[]>>;
  /** The provenance from the fleet that the bytes were imported from. `null` if the steps ran here. */
  readonly carried: Digest | null;
  /** For each step that did not run, the key of the cached result used instead. Omitted if every step ran. */
  readonly reused?: Readonly<Record<string, Digest>>;
  /** The images that a Dockerfile was built from, if any, each as `REPOSITORY@sha256:…`. */
  readonly images?: readonly string[];
}

export const NOTHING_OBSERVED: BuildObservations = { lockfiles: {}, contacted: {}, carried: null };

export const IN_TOTO_PAYLOAD_TYPE = 'application/vnd.in-toto+json';

const STEP = 'network of step ';
const CARRIED = 'carried build';
const BASE = 'base image ';
const REUSED = 'reused result of step ';

/** The name under which a machine signs provenance, and under which a policy trusts it. */
export const builderIdOf = ({ fleet, machine }: { readonly fleet: string; readonly machine: string }): string =>
  `urn:idunn:fleet:${fleet}:machine:${machine}`;

const hex = (digest: string): string => digest.slice('sha256:'.length);

function namedImage({ launch }: AnyPlan): { name: string; digest: { sha256: string } }[] {
  const program = launch?.program;
  if (program?.kind !== 'image' || typeof program.image !== 'string') return [];
  const [name = '', digest = ''] = program.image.split('@');
  return [{ name, digest: { sha256: hex(digest) } }];
}

function subjectsOf({ id, digest, files }: SealedArtifact, isLong: boolean): ReturnType<typeof namedImage> {
  if (isLong) return [{ name: listName(id), digest: { sha256: hex(digest) } }];
  return files.flatMap((file) =>
    file.link === undefined
      ? [{ name: file.path === '' ? id : `${id}/${file.path}`, digest: { sha256: hex(file.digest) } }]
      : [],
  );
}

/**
 * An in-toto Statement (v1) with SLSA provenance (v1). Each sealed file is a subject, so `sha256sum` is enough to check
 * one. A long list of files is itself the subject. The statement contains no timestamp, so the same plan and bytes give
 * the same statement.
 */
export function provenanceStatement(
  plan: AnyPlan,
  artifacts: readonly SealedArtifact[],
  { lockfiles, contacted, carried, reused = {}, images = [] }: BuildObservations = NOTHING_OBSERVED,
  isLong = hasLongList,
) {
  const { source, prebuilt } = plan;
  const byproducts = Object.entries(contacted).map(([step, places]) => ({
    name: `${STEP}${step}`,
    annotations: { contacted: places },
  }));
  const interpreters = plannedPrograms(plan).filter((program) => program.kind === 'interpreter');
  return {
    _type: 'https://in-toto.io/Statement/v1',
    subject: artifacts.flatMap((artifact) => subjectsOf(artifact, isLong(artifact))).concat(namedImage(plan)),
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        // For an external build, Idunn vouches only for the unpacking, not that the bytes come from the commit.
        buildType: `urn:idunn:${plan.package ? 'package' : prebuilt ? 'prebuilt' : 'build'}:v1`,
        externalParameters: {
          target: plan.target,
          ref: source.ref,
          selection: source.selection,
          recipe: source.recipePath,
          ...(source.authorization === null ? {} : { authorization: source.authorization.digest }),
          ...(prebuilt === undefined
            ? {}
            : { prebuilt: prebuilt.artifacts.map(({ id, broughtBy }) => ({ artifact: id, broughtBy })) }),
        },
        internalParameters: {
          fleet: plan.fleet,
          machine: plan.machine,
          plan: planDigest(plan),
          binding: plan.bindingDigest,
        },
        resolvedDependencies: [
          {
            uri: source.origin,
            digest:
              source.objectFormat === 'sha1'
                ? { gitCommit: source.commit, gitTree: source.tree }
                : { sha256: source.tree, gitCommit: source.commit },
          },
          { name: source.recipePath, digest: { sha256: hex(source.recipeDigest) } },
          ...Object.entries(lockfiles).map(([name, digest]) => ({ name, digest: { sha256: hex(digest) } })),
          ...plan.inputs.map(({ id, url, sha256 }) => ({ name: id, uri: url, digest: { sha256: hex(sha256) } })),
          ...Object.entries(plan.runners).flatMap(([profile, grant]) =>
            grant.kind === 'container'
              ? { name: `image of runner ${profile}`, uri: grant.image, digest: { sha256: grant.image.slice(-64) } }
              : [],
          ),
          ...images.map((image) => ({ name: `${BASE}${image}`, digest: { sha256: image.slice(-64) } })),
          ...(prebuilt?.artifacts ?? []).map(({ id, url, sha256 }) => ({
            name: `prebuilt artifact ${id}`,
            ...(url === null ? {} : { uri: url }),
            digest: { sha256: hex(sha256) },
          })),
          ...(plan.package ? [{ name: 'package', digest: { sha256: hex(plan.package.digest) } }] : []),
          ...(carried === null ? [] : [{ name: CARRIED, digest: { sha256: hex(carried) } }]),
          ...plan.steps.flatMap(({ id }) => {
            const key = Object.hasOwn(reused, id) ? reused[id] : undefined;
            return key === undefined ? [] : [{ name: `${REUSED}${id}`, digest: { sha256: hex(key) } }];
          }),
          ...interpreters.map(({ digest }) => ({ name: 'interpreter', digest: { sha256: hex(digest) } })),
        ],
      },
      runDetails: {
        builder: { id: builderIdOf(plan) },
        metadata: { invocationId: planDigest(plan) },
        ...(byproducts.length === 0 ? {} : { byproducts }),
      },
    },
  };
}

/** The signed statement as the text of `provenance.json`. */
export function signedProvenance(
  plan: AnyPlan,
  artifacts: readonly SealedArtifact[],
  key: SigningKey,
  observed: BuildObservations = NOTHING_OBSERVED,
): string {
  const statement = provenanceStatement(plan, artifacts, observed);
  return `${canonicalJson(signEnvelope(statement, [key], IN_TOTO_PAYLOAD_TYPE))}\n`;
}

const observedSchema = z.object({
  predicate: z.object({
    buildDefinition: z.object({
      resolvedDependencies: z.array(
        z.object({ name: z.string().optional(), digest: z.object({ sha256: z.string().optional() }) }),
      ),
    }),
    runDetails: z.object({
      byproducts: z
        .array(z.object({ name: z.string(), annotations: z.object({ contacted: z.array(z.string()) }) }))
        .default([]),
    }),
  }),
});

/**
 * Extracts a statement's build observations, which the plan does not contain. The rest of a statement is checked
 * against its plan, but these rely on the builder alone.
 */
export function observationsOf(statement: unknown, { runners, steps }: AnyPlan): BuildObservations {
  const read = observedSchema.safeParse(statement);
  if (!read.success) return NOTHING_OBSERVED;
  const { buildDefinition, runDetails } = read.data.predicate;
  const digestOf = (name: string): Digest | null => {
    const found = buildDefinition.resolvedDependencies.find((one) => one.name === name)?.digest.sha256;
    return found === undefined ? null : `sha256:${found}`;
  };
  const lockfiles = Object.values(runners).flatMap(({ lockfile }) => {
    const digest = lockfile === null ? null : digestOf(lockfile);
    return lockfile === null || digest === null ? [] : [[lockfile, digest] as const];
  });
  const reused = steps.flatMap(({ id }) => {
    const key = digestOf(`${REUSED}${id}`);
    return key === null ? [] : [[id, key] as const];
  });
  const images = buildDefinition.resolvedDependencies.flatMap(({ name }) =>
    name?.startsWith(BASE) === true ? name.slice(BASE.length) : [],
  );
  return {
    ...(images.length === 0 ? {} : { images }),
    ...(reused.length === 0 ? {} : { reused: Object.fromEntries(reused) }),
    lockfiles: Object.fromEntries(lockfiles),
    contacted: Object.fromEntries(
      runDetails.byproducts.map(({ name, annotations }) => [name.slice(STEP.length), annotations.contacted]),
    ),
    carried: digestOf(CARRIED),
  };
}
