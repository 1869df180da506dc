import type { TargetView } from '@idunn/authority';
import { keyIdOf } from '@idunn/kernel';
import type { RemotePorts } from '@idunn/machine';
import type { AuditCheck } from '@idunn/release';
import type { MachineRecords } from '../machines/records.ts';
import { authorityChecks, readyCheck } from './authorities.ts';
import { companionChecks } from './companions.ts';
import type { Dossier } from './dossier.ts';
import { runtimeChecks } from './runtime.ts';

interface Deps {
  readonly machines: Pick<MachineRecords, 'entry'>;
  readonly observerPublicKey: () => Promise<string | null>;
}

/** The agent reads its disk and its processes; the daemon holds what it reports against the records. */
export async function checksElsewhere(
  { machines, observerPublicKey }: Deps,
  { upkeep, workload }: RemotePorts,
  dossier: Dossier & { readonly body: NonNullable<Dossier['body']> },
  view: TargetView,
  signal: AbortSignal,
): Promise<AuditCheck[]> {
  const { plan, record, body } = dossier;
  const asked = {
    plan,
    release: body.release,
    activation: body.document.activation,
    sealedAtMs: record.sealedAt.wallMs,
  };
  const [found, observed] = await Promise.all([
    upkeep.audit(plan.target, asked, signal),
    workload.observe(body.handle, body.release),
  ]);
  const joined = found.companions.map((one) => ({ ...one, observe: async () => one.observed }));
  const keyId = keyIdOf(Buffer.from(machines.entry(plan.machine)?.publicKey ?? '', 'base64'));
  const { sealedBy } = record.release;
  const check = 'machine';
  return [
    sealedBy === keyId
      ? { check, verdict: 'ok', detail: `sealed and read by ${plan.machine}, which joined with ${keyId}` }
      : { check, verdict: 'unknown', detail: `sealed by ${sealedBy}; ${plan.machine} has joined anew with ${keyId}` },
    ...found.checks,
    ...runtimeChecks(dossier, observed, found.entryPlace),
    ...(await companionChecks(dossier, async () => joined)),
    ...authorityChecks(dossier, view),
    ...readyCheck(dossier, await observerPublicKey()),
  ];
}
