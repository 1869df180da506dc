import type { TrustPolicy } from '@idunn/config';
import { digestBytes, type Outcome, ok, refusal, refused, verificationKey, verifyEnvelope } from '@idunn/kernel';
import { z } from 'zod';
import { openBuildExport, statementOf } from '../carry/statement.ts';
import { jsonOf } from '../package/manifest.ts';
import { IN_TOTO_PAYLOAD_TYPE } from '../seal/provenance.ts';
import { type PackageEvidence, type TrustFacts, tomlEntry } from './facts.ts';
import type { Signatures } from './signatures.ts';

/** Where a build's bytes come from, as proven by Git here or attested by a trusted builder. */
export interface BuildOrigin {
  readonly source: string;
  readonly ref: string;
  /** The files were built externally, so nothing proves that they come from the source. */
  readonly prebuilt: boolean;
}

const provenanceSchema = z.object({
  predicateType: z.literal('https://slsa.dev/provenance/v1'),
  predicate: z.object({
    buildDefinition: z.object({
      buildType: z.string(),
      externalParameters: z.object({ ref: z.string() }),
      resolvedDependencies: z.tuple(
        [z.object({ uri: z.string(), digest: z.object({ gitCommit: z.string() }) })],
        z.unknown(),
      ),
    }),
    runDetails: z.object({ builder: z.object({ id: z.string().max(1_024) }) }),
  }),
});
const payloadSchema = z.object({ payload: z.string() });

const invalid = (because: string): Outcome<never> =>
  refused(refusal('provenance-invalid', `The provenance of the package ${because}.`));

/**
 * Checks that the builder in the provenance is in the policy, and that its key signed both provenance and statement.
 * Also returns that key, because its attestations about the package are trusted.
 */
export function checkProvenance(
  trust: TrustPolicy,
  held: PackageEvidence,
  signatures: Signatures,
  file: string,
): Outcome<{ readonly facts: TrustFacts; readonly key: string }> {
  const [envelope, statement] = [jsonOf(held.provenance), jsonOf(held.statement)];
  const payload = payloadSchema.safeParse(envelope).data?.payload ?? '';
  const predicate = provenanceSchema.safeParse(jsonOf(Buffer.from(payload, 'base64'))).data?.predicate;
  if (predicate === undefined) return invalid('is no SLSA provenance of a build');

  const { id } = predicate.runDetails.builder;
  const isSignedBy = (key: string): boolean =>
    verifyEnvelope({
      envelope,
      keys: [verificationKey(key)],
      payloadType: IN_TOTO_PAYLOAD_TYPE,
      limitBytes: held.provenance.length,
    }).ok;
  const key = trust.builders?.find((builder) => builder.id === id && isSignedBy(builder.key))?.key;
  if (key === undefined) {
    const suggestedKey = signatures.verified
      .flatMap(({ signer }) => ('key' in signer ? [signer.key] : []))
      .find(isSignedBy);
    return untrusted(trust, { id, key: suggestedKey ?? 'KEY' }, file);
  }

  if (statementOf(statement)?.provenance !== digestBytes(held.provenance)) return invalid('is of another build');
  const opened = openBuildExport(statement, [verificationKey(key)]);
  if (!opened.ok) return invalid(`comes with a statement that ${id} did not sign`);

  const { buildType, externalParameters, resolvedDependencies } = predicate.buildDefinition;
  const [{ uri, digest }] = resolvedDependencies;
  if (digest.gitCommit !== opened.value.content.source.commit) return invalid('is of another commit');
  const origin = { source: uri, ref: externalParameters.ref, prebuilt: buildType !== 'urn:idunn:build:v1' };
  const facts = checkOrigin(trust, origin, file);
  return facts.ok ? ok({ key, facts: { builder: id, ...facts.value } }) : facts;
}

function untrusted(trust: TrustPolicy, builder: { id: string; key: string }, file: string): Outcome<never> {
  const quoted = JSON.stringify(builder.id);
  const reason = trust.builders?.some(({ id }) => id === builder.id)
    ? `The provenance names the builder ${quoted}, and no key that ${file} gives for it signed it.`
    : `The provenance names the builder ${quoted}, which ${file} does not trust.`;
  const remedy =
    `If idunn key show authority prints this entry on the machine that built it, add it to trust.builders: ` +
    tomlEntry(builder);
  return refused(refusal('builder-untrusted', reason, { remedy }));
}

/** Checks `sources` and `refs` by exact match. */
export function checkOrigin(trust: TrustPolicy, origin: BuildOrigin, file: string): Outcome<TrustFacts> {
  const { source, ref, prebuilt } = origin;
  if (prebuilt) {
    if (trust.sources === undefined && trust.refs === undefined) return ok({});
    const reason = `The build is prebuilt: nobody vouches for its source, and ${file} has sources or refs.`;
    return refused(refusal('source-untrusted', reason, { remedy: 'Build it from source, or take those rules out.' }));
  }
  for (const [rule, actual] of [['sources', source] as const, ['refs', ref] as const]) {
    if (trust[rule]?.includes(actual) ?? true) continue;
    const quoted = JSON.stringify(actual);
    const remedy = `Deploy another build, or add this entry to trust.${rule}: ${quoted}`;
    return refused(
      refusal('source-untrusted', `The build comes from ${quoted}, which ${file} does not list.`, { remedy }),
    );
  }
  return ok({ source, ref });
}
