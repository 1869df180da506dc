import { readdir, readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { AnyPlan, LaunchProgram, SealedRelease } from '@idunn/config';
import { plannedPrograms } from '@idunn/config/model/plan';
import { planDigest } from '@idunn/config/plan/compile';
import type { Digest } from '@idunn/kernel';
import { CHECKS } from '@idunn/kernel/messages';
import { digestFile } from '../adapters/files.ts';
import { documentsOf, RECORD, withAllFiles } from '../adapters/release-record.ts';
import { verifyAuthorization } from '../authorization/frozen.ts';
import { readReleaseRecord } from '../seal/record.ts';
import { buildDigest, launchDigest } from '../seal/seal.ts';
import { auditArtifact } from './artifact.ts';
import { type AuditCheck, differs, good, unread } from './check.ts';
import { auditProvenance } from './provenance.ts';
import type { AuditRequest } from './request.ts';

/**
 * Rechecks an installed release from its bytes (I2). It uses no cached digests, and takes the plan from Idunn's own
 * record. It changes nothing.
 */
export async function auditRelease(request: AuditRequest): Promise<readonly AuditCheck[]> {
  const { directory, release, plan } = request;
  const name = CHECKS.completionRecord;
  let text: string;
  try {
    text = await readFile(join(directory, RECORD), 'utf8');
  } catch (error) {
    return [unread(name, error, `${join(directory, RECORD)} is not there: the release is not installed`)];
  }
  const record = readReleaseRecord(text);
  if (record === null || record.release !== release) {
    const found = record === null ? 'is no completion record' : `is the record of ${record.release}`;
    return [differs(name, `${join(directory, RECORD)} ${found}, and not that of ${release}`)];
  }
  // Without its list, an artifact fails its own check below.
  const { artifacts } = (await withAllFiles(directory, record).catch(() => null)) ?? record;
  return [
    good(name, `${release}, sealed by ${record.sealedBy}`),
    ...auditSeal(record, plan),
    ...(await auditProvenance(request, record)),
    ...(await Promise.all(artifacts.map((artifact) => auditArtifact(directory, artifact)))),
    await auditDirectory(directory, record),
    ...(await Promise.all(plannedPrograms(plan).map(auditInterpreter))).flat(),
  ];
}

/** The checks that need only the record and the plan. */
function auditSeal(record: SealedRelease, plan: AnyPlan): AuditCheck[] {
  const same = (check: string, recorded: Digest, computed: Digest, of: string): AuditCheck =>
    recorded === computed
      ? good(check, `${computed}, recomputed from ${of}`)
      : differs(check, `recorded as ${recorded}, and ${of} comes to ${computed}`);
  return [
    same(CHECKS.plan, record.plan, planDigest(plan), 'the plan on record'),
    same(
      CHECKS.build,
      record.build,
      buildDigest(plan, record.artifacts),
      'source, recipe, inputs, steps and artifacts',
    ),
    same(CHECKS.launchContract, record.launchDigest, launchDigest(plan), 'the plan on record'),
    ...auditAuthorization(plan),
    ...(plan.package
      ? [same(CHECKS.package, record.build, plan.package.build, `the package ${plan.package.digest}`)]
      : []),
    ...(plan.prebuilt?.artifacts ?? []).map(({ id, sha256, broughtBy }) =>
      good(
        `prebuilt ${id}`,
        `taken from ${sha256}, which ${broughtBy} brought; Idunn did not build it from the commit`,
      ),
    ),
  ];
}

/** Checks who authorized the commit, using the envelope that is frozen in the plan. */
function auditAuthorization(plan: AnyPlan): AuditCheck[] {
  const { authorization } = plan.source;
  if (authorization === null) return [];
  const check = 'release authorization';
  const proven = verifyAuthorization(plan);
  return [
    proven.ok
      ? good(check, `${authorization.digest}, signed by ${authorization.keyId}`)
      : differs(check, proven.refusal.reason),
  ];
}

/** Checks that the directory contains only what sealing put there. */
async function auditDirectory(directory: string, record: SealedRelease): Promise<AuditCheck> {
  const check = CHECKS.releaseDirectory;
  const known = new Set([...documentsOf(record), ...record.artifacts.map(({ id }) => id)]);
  try {
    const foreign = (await readdir(directory)).filter((name) => !known.has(name));
    return foreign.length === 0
      ? good(check, `${directory} holds what was sealed and nothing else`)
      : differs(check, `${foreign.slice(0, 5).join(', ')} does not belong to it`);
  } catch (error) {
    return unread(check, error, `${directory} is not there`);
  }
}

/**
 * A host interpreter is outside the release, so its digest is recomputed here. A sealed interpreter is audited as an
 * ordinary artifact.
 */
async function auditInterpreter(program: LaunchProgram): Promise<AuditCheck[]> {
  if (program.kind !== 'interpreter' || program.origin !== 'host') return [];
  const check = CHECKS.interpreter;
  try {
    const digest = await digestFile(await realpath(program.path));
    return [
      digest === program.digest
        ? good(check, `${program.path} is ${digest}`)
        : differs(check, `${program.path} is ${digest} now, and ${program.digest} was deployed`),
    ];
  } catch (error) {
    return [unread(check, error, `${program.path} is not there any more`)];
  }
}
