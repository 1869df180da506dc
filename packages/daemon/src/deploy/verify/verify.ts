import { type EngineApi, replicaIn, type StaticView, servedSite, type TargetView } from '@idunn/authority';
import type { Verify } from '@idunn/client';
import { keyIdOf, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { CHECKS, checkOfReplica } from '@idunn/kernel/messages';
import type { AuditCheck } from '@idunn/release';
import { furtherRecords } from '../../apps/replicas.ts';
import type { Drivers } from '../../core/drivers.ts';
import { type RecordReader, readRecord, readStaticPlan } from '../../core/records.ts';
import type { MachineRecords } from '../../hosts/machines/records.ts';
import { authorityChecks, readyCheck } from './authorities.ts';
import { companionChecks } from './companions.ts';
import { admittedDossier, type Dossier } from './dossier.ts';
import { replicasCheck, viewOfReplica } from './replicas.ts';
import { runtimeChecks } from './runtime.ts';
import { siteChecks } from './site.ts';
import { sourceChecks } from './source.ts';

/** Verifications that run side by side; each reads every byte of a release. */
const AT_ONCE = 2;
const LIMIT_MS = 10 * 60_000;

export interface VerifierParts {
  readonly store: RecordReader;
  readonly engine: Pick<EngineApi, 'target'>;
  readonly drivers: Pick<Drivers, 'hosts' | 'source'>;
  readonly machines: Pick<MachineRecords, 'entry'>;
  readonly timers: Timers;
  /** The raw key in base64, or `null` if it cannot be read. */
  readonly observerPublicKey: () => Promise<string | null>;
}

export type Verifier = (
  target: string,
  options: { readonly source: boolean },
  signal: AbortSignal,
) => Promise<Outcome<Verify>>;

/** Re-checks the admitted release, from the commit to the running process. It changes nothing. */
export function createVerifier(parts: VerifierParts): Verifier {
  let running = 0;
  return async (target, options, clientGone) => {
    if (running >= AT_ONCE) {
      return refused(refusal('verify-busy', `${running} verifications are already running.`));
    }
    running += 1;
    const limit = new AbortController();
    const stopLimit = parts.timers.after(LIMIT_MS, () => limit.abort());
    try {
      return await verify(parts, target, options, AbortSignal.any([clientGone, limit.signal]));
    } finally {
      stopLimit();
      running -= 1;
    }
  };
}

async function verify(
  parts: VerifierParts,
  target: string,
  { source }: { readonly source: boolean },
  signal: AbortSignal,
): Promise<Outcome<Verify>> {
  const [dossier, view] = await Promise.all([admittedDossier(parts.store, target), parts.engine.target(target)]);
  if (view?.static) return verifySite(parts, { target, view: view.static, source }, signal);
  if (dossier === null || dossier.body === null || view === null) return nothingToVerify(target);
  const { plan, body } = dossier;
  const [origin, installed] = await Promise.all([
    source ? sourceChecks(plan, parts.drivers.source, signal) : [],
    hostChecks(parts, dossier, viewOfReplica(view, 1), signal),
  ]);
  const checks: AuditCheck[] = [
    ...origin,
    incarnationCheck(dossier),
    ...machineCheck(parts, dossier),
    ...installed,
    ...replicasCheck(view),
  ];
  for (const { target: name } of await furtherRecords(parts.store, target)) {
    const further = await admittedDossier(parts.store, name);
    const replica = viewOfReplica(view, replicaIn(name));
    const replicaChecks =
      further === null ? [] : await hostChecks(parts, further, replica, signal, { skipsFiles: true });
    checks.push(
      ...replicaChecks.map((result) => ({ ...result, check: checkOfReplica(replicaIn(name), result.check) })),
    );
  }
  return ok({
    schema: 'idunn.verify/v1',
    target,
    incarnation: body.incarnation,
    release: body.release,
    revision: body.revision,
    verdict: verdictOf(checks),
    checks,
  });
}

/** The host reads its disk and the processes of one replica. The daemon compares the answer with the records. */
async function hostChecks(
  parts: VerifierParts,
  dossier: Dossier,
  view: TargetView,
  signal: AbortSignal,
  scope: { readonly skipsFiles?: true } = {},
): Promise<AuditCheck[]> {
  const { plan, record, body } = dossier;
  if (body === null) return [];
  const { upkeep, workload } = parts.drivers.hosts.on(plan.machine);
  const auditRequest = { plan, release: body.release, activation: body.document.activation, ...scope };
  const [audit, observed, observer] = await Promise.all([
    upkeep.audit(plan.target, { ...auditRequest, sealedAtMs: record.sealedAt.wallMs }, signal),
    workload.observe(body.handle, body.release),
    parts.observerPublicKey(),
  ]);
  return [
    ...audit.checks,
    ...runtimeChecks(dossier, observed, audit.entryPlace),
    ...companionChecks(dossier, audit.companions),
    ...authorityChecks(dossier, view, audit),
    ...readyCheck(dossier, view, observer),
  ];
}

/** An agent must have sealed the release with the key that its machine joined with. */
function machineCheck({ machines }: VerifierParts, { plan, record }: Dossier): AuditCheck[] {
  const entry = machines.entry(plan.machine);
  if (entry === null) return [];
  const keyId = keyIdOf(Buffer.from(entry.publicKey ?? '', 'base64'));
  const { sealedBy } = record.release;
  const check = CHECKS.machine;
  return [
    sealedBy === keyId
      ? { check, verdict: 'ok', detail: `sealed and read by ${plan.machine}, which joined with ${keyId}` }
      : { check, verdict: 'unknown', detail: `sealed by ${sealedBy}; ${plan.machine} has joined anew with ${keyId}` },
  ];
}

const nothingToVerify = (target: string): Outcome<never> =>
  refused(refusal('nothing-admitted', `${target} has no live release, so there is nothing to verify.`));

async function verifySite(
  { store, drivers }: VerifierParts,
  { target, view, source }: { readonly target: string; readonly view: StaticView; readonly source: boolean },
  signal: AbortSignal,
): Promise<Outcome<Verify>> {
  const record = await readRecord(store, 'target', target);
  const flip = record === null ? null : servedSite(record);
  const plan = flip === null ? null : await readStaticPlan(store, flip.plan);
  if (flip === null || plan === null) return nothingToVerify(target);
  const { release, revision } = flip;
  const deployment = await readRecord(store, 'transaction', flip.directory);
  const sealedAtMs = (deployment?.since ?? flip.flippedAt).wallMs;
  const { upkeep, site } = drivers.hosts.on(plan.machine);
  const checkGroups = await Promise.all([
    source ? sourceChecks(plan, drivers.source, signal) : [],
    upkeep.audit(target, { plan, release, sealedAtMs }, signal).then(({ checks }) => checks),
    site === undefined ? [] : siteChecks(site, { flip, plan, view }, signal),
  ]);
  const checks = checkGroups.flat();
  const about = { target, incarnation: `${target}@${release}`, release, revision };
  return ok({ schema: 'idunn.verify/v1', ...about, verdict: verdictOf(checks), checks });
}

/** The worst verdict: `differs`, then `unknown`, then `ok`. */
function verdictOf(checks: readonly AuditCheck[]): AuditCheck['verdict'] {
  const has = (wanted: AuditCheck['verdict']): boolean => checks.some(({ verdict }) => verdict === wanted);
  return has('differs') ? 'differs' : has('unknown') ? 'unknown' : 'ok';
}

/** Expected, the seal and the admission must name the same release. */
function incarnationCheck({ record, body }: Dossier): AuditCheck {
  const { expected, release } = record;
  const check = CHECKS.incarnation;
  const wrong = [
    ...(expected.release === release.release ? [] : [`the record is about ${expected.release}`]),
    ...(body?.release === release.release ? [] : [`what is live is ${body?.release}`]),
    ...(expected.plan === record.plan ? [] : [`the record is under plan ${expected.plan}`]),
    ...(expected.runtime.executable === release.executableDigest ? [] : ['the record names another executable']),
  ];
  return wrong.length === 0
    ? { check, verdict: 'ok', detail: record.incarnation }
    : { check, verdict: 'differs', detail: `${wrong.join('; ')}; sealed is ${release.release}` };
}
