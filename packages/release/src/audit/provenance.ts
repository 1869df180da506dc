import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SealedRelease } from '@idunn/config';
import { canonicalJson, digestBytes, parseJsonOrNull, usableKey, verifyEnvelope } from '@idunn/kernel';
import { CHECKS } from '@idunn/kernel/messages';
import { PROVENANCE } from '../adapters/release-record.ts';
import { IN_TOTO_PAYLOAD_TYPE, observationsOf, provenanceStatement } from '../seal/provenance.ts';
import { type AuditCheck, differs, good, unread, unseen } from './check.ts';
import type { AuditRequest } from './request.ts';

const SIGNATURE = `${CHECKS.provenance} signature`;
const STATEMENT = `${CHECKS.provenance} statement`;

/**
 * Checks the signed provenance statement: its bytes, its signature by the key that was valid at sealing time, and its
 * content.
 */
export async function auditProvenance(
  { directory, plan, keys, sealedAtMs }: AuditRequest,
  { provenance, sealedBy, artifacts, longLists = [] }: SealedRelease,
): Promise<AuditCheck[]> {
  const file = join(directory, PROVENANCE);
  let text: string;
  try {
    text = await readFile(file, 'utf8');
  } catch (error) {
    return [unread(CHECKS.provenance, error, `${file} is not there`)];
  }
  const digest = digestBytes(text);
  const bytes =
    digest === provenance
      ? good(CHECKS.provenance, `${file} is ${digest}`)
      : differs(CHECKS.provenance, `${file} is ${digest}, and ${provenance} was sealed`);
  const key = keys.find(({ keyId }) => keyId === sealedBy);
  if (key === undefined) {
    return [bytes, unseen(SIGNATURE, `the key ${sealedBy} that sealed it is not kept here`)];
  }
  const usable = usableKey(key, 'authority', { kind: 'history', madeAtMs: sealedAtMs });
  if (!usable.ok) return [bytes, differs(SIGNATURE, usable.refusal.reason)];
  const opened = verifyEnvelope({
    envelope: parseJsonOrNull(text),
    keys: [usable.value],
    payloadType: IN_TOTO_PAYLOAD_TYPE,
    // The statement grows with each file of the release, so the limit is the size of the file that was read.
    limitBytes: text.length,
  });
  if (!opened.ok) return [bytes, differs(SIGNATURE, opened.refusal.reason)];
  const { bytes: signed, payload } = opened.value;
  const stated = provenanceStatement(plan, artifacts, observationsOf(payload, plan), (artifact) =>
    longLists.some(({ id }) => id === artifact.id),
  );
  const same = signed.toString('utf8') === canonicalJson(stated);
  return [
    bytes,
    good(SIGNATURE, `by ${sealedBy}, in force when it was sealed`),
    same
      ? good(STATEMENT, 'it states this plan, these inputs and these artifacts')
      : differs(STATEMENT, 'it is signed but does not state this plan and these artifacts'),
  ];
}
