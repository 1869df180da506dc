import { type Publisher, rawPublicKey } from '@idunn/config';
import {
  canonicalJson,
  type Digest,
  decodeJson,
  type Outcome,
  ok,
  publicKeyOf,
  refusal,
  refused,
  type SigningKey,
  signEnvelope,
  verificationKey,
  verifyEnvelope,
} from '@idunn/kernel';
import { z } from 'zod';
import { jsonOf, PACKAGE_LIMITS } from '../package/manifest.ts';
import { IN_TOTO_PAYLOAD_TYPE } from '../seal/provenance.ts';
import { readComponents } from './cyclonedx.ts';
import type { PackageReferrer } from './facts.ts';

/** A referrer with an in-toto statement in a DSSE envelope, and the public key that signed it. */
export const ATTESTATION_TYPE = 'application/vnd.idunn.attestation.v1+json';
/**
 * The predicate types are cosign's, so a key signature and a Sigstore bundle make the same statement in the same
 * format.
 */
export const SIGNATURE_PREDICATE = 'https://sigstore.dev/cosign/sign/v1';
export const SBOM_PREDICATE = 'https://cyclonedx.org/bom';
const REFERRER_LIMIT_BYTES = PACKAGE_LIMITS.documentBytes;

/** A statement about the package, with a verified signature. Whether its signer is trusted has not been checked yet. */
export interface Attestation {
  readonly signer: Publisher;
  readonly predicateType: string;
  readonly predicate: unknown;
}

const referrerSchema = z.strictObject({ publicKey: rawPublicKey, envelope: z.unknown() });
const statementSchema = z.object({
  _type: z.string().startsWith('https://in-toto.io/Statement/'),
  subject: z.array(z.object({ digest: z.object({ sha256: z.string().optional() }) })),
  predicateType: z.string(),
  predicate: z.unknown().optional(),
});

const hex = (digest: Digest): string => digest.slice('sha256:'.length);

/** Returns what a verified payload states about this package, or a string that says why it does not count. */
export function attestationOf(signer: Publisher, payload: unknown, digest: Digest): Attestation | string {
  const { data } = statementSchema.safeParse(payload);
  if (data === undefined) return 'it holds no in-toto statement';
  if (!data.subject.some((one) => one.digest.sha256 === hex(digest))) return 'it is about another package';
  return { signer, predicateType: data.predicateType, predicate: data.predicate };
}

export function openKeyed(bytes: Uint8Array, digest: Digest): Attestation | string {
  const { data } = referrerSchema.safeParse(jsonOf(bytes));
  if (data === undefined) return 'it cannot be read';
  const opened = verifyEnvelope({
    envelope: data.envelope,
    keys: [verificationKey(data.publicKey)],
    payloadType: IN_TOTO_PAYLOAD_TYPE,
    limitBytes: REFERRER_LIMIT_BYTES,
  });
  if (!opened.ok) return 'its signature does not verify';
  return attestationOf({ key: data.publicKey }, opened.value.payload, digest);
}

/**
 * Creates the referrers with which `key` signs a package and, if given, its SBOM (the bytes of a CycloneDX JSON file).
 * The same input gives the same bytes, so a repeated push adds nothing. An invalid SBOM is refused as
 * `sbom-unreadable`.
 */
export function makeReferrers(digest: Digest, key: SigningKey, sbom?: Uint8Array): Outcome<PackageReferrer[]> {
  const signed = (predicateType: string, predicate: unknown): PackageReferrer => {
    const subject = [{ digest: { sha256: hex(digest) } }];
    const statement = { _type: 'https://in-toto.io/Statement/v1', subject, predicateType, predicate };
    const envelope = signEnvelope(statement, [key], IN_TOTO_PAYLOAD_TYPE);
    const bytes = Buffer.from(canonicalJson({ publicKey: publicKeyOf(key.privateKey), envelope }));
    return { artifactType: ATTESTATION_TYPE, bytes };
  };
  const signature = signed(SIGNATURE_PREDICATE, {});
  if (sbom === undefined) return ok([signature]);
  const read = readSbomFile(sbom);
  if (!read.ok) return read;
  const attested = signed(SBOM_PREDICATE, read.value);
  if (attested.bytes.length <= REFERRER_LIMIT_BYTES) return ok([signature, attested]);
  const reason = `The signed SBOM has ${attested.bytes.length} bytes, and the limit is ${REFERRER_LIMIT_BYTES}.`;
  return refused(refusal('sbom-unreadable', reason, { remedy: 'Leave licence texts and dev dependencies out of it.' }));
}

/** Parses an SBOM file. A push calls this first, so an invalid file is refused before any upload. */
export function readSbomFile(bytes: Uint8Array): Outcome<unknown> {
  const json = decodeJson(bytes);
  if ('fault' in json) {
    const { line, because } = json.fault;
    return refused(refusal('sbom-unreadable', `The SBOM is no JSON in line ${line}: ${because}.`));
  }
  const read = readComponents(json.value);
  return read.ok ? ok(json.value) : read;
}
