import { companionLaunch } from '@idunn/config';
import type { ReleaseFindings } from '@idunn/host';
import { CHECKS } from '@idunn/kernel/messages';
import { type AuditCheck, sealedProgram } from '@idunn/release';
import type { Dossier } from './dossier.ts';

/** Compares each companion, as the host has observed it, with the seal (I2). */
export function companionChecks(
  { plan, record: { release } }: Dossier,
  running: ReleaseFindings['companions'],
): AuditCheck[] {
  return (plan.launch.companions ?? []).map((companion): AuditCheck => {
    const check = `${CHECKS.process} ${companion.name}`;
    const process = running.find(({ name }) => name === companion.name);
    const observed = process?.observed;
    if (observed?.kind === 'unknown') return { check, verdict: 'unknown', detail: observed.because };
    if (process === undefined || observed?.kind !== 'seen')
      return { check, verdict: 'differs', detail: 'it does not run' };
    const sealed = sealedProgram({ ...plan, launch: companionLaunch(plan.launch, companion) }, release.artifacts);
    if (!sealed.ok) return { check, verdict: 'differs', detail: sealed.refusal.reason };
    const { executable, entry, argv, launchedArgv } = observed.value;
    const mismatches = [
      ...(executable === sealed.value.executableDigest ? [] : ['executable']),
      ...(entry?.digest === sealed.value.entry?.digest ? [] : ['entry']),
      ...(argv === launchedArgv ? [] : ['argv']),
    ];
    const who = process.pid === null ? companion.name : `pid ${process.pid}`;
    return mismatches.length === 0
      ? { check, verdict: 'ok', detail: `${who}: executable, entry and argv are as sealed` }
      : { check, verdict: 'differs', detail: `${who} has another ${mismatches.join(' and ')}` };
  });
}
