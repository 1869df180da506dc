import type { Evidence } from '@idunn/kernel';
import { CHECKS } from '@idunn/kernel/messages';
import { describeRuntime, type ObservedRuntime } from '@idunn/readiness';
import type { AuditCheck } from '@idunn/release';
import type { Dossier } from './dossier.ts';

/** The current device and inode of an installed file. `null` if they cannot be read. */
export type FilePlace = { readonly device: string; readonly inode: string } | null;

/** Compares the running process with the sealed release (I2): its identity, executable, argv and entry file. */
export function runtimeChecks(
  { record: { release }, body }: Dossier,
  observed: Evidence<ObservedRuntime>,
  entryPlace: FilePlace,
): AuditCheck[] {
  if (body === null) return [];
  const check = CHECKS.process;
  if (observed.kind === 'unknown') return [{ check, verdict: 'unknown', detail: observed.because }];
  const admitted = describeRuntime(body.handle.identity);
  if (observed.kind === 'absent') {
    return [{ check, verdict: 'differs', detail: `exactly this process, ${admitted}, is gone` }];
  }
  const { identity, executable, argv, entry, gate } = observed.value;
  if (gate !== undefined) {
    return [{ check, verdict: 'differs', detail: `a launcher waits as ${admitted}; the program does not run` }];
  }
  return [
    { check, verdict: 'ok', detail: `${describeRuntime(identity)}, the one that went live` },
    same(CHECKS.executable, executable, release.executableDigest, 'was deployed'),
    body.handle.argv === undefined
      ? { check: CHECKS.argv, verdict: 'unknown', detail: 'how it was launched is not on record' }
      : same(CHECKS.argv, argv, body.handle.argv, 'is how it was launched'),
    ...entryChecks(release.entry, entry, entryPlace),
  ];
}

function entryChecks(
  sealed: Dossier['record']['release']['entry'],
  entry: ObservedRuntime['entry'],
  place: FilePlace,
): AuditCheck[] {
  if (sealed === null) return [];
  const check = CHECKS.entry;
  const name = sealed.path === '' ? sealed.artifact : `${sealed.artifact}/${sealed.path}`;
  if (entry === null) return [{ check, verdict: 'differs', detail: `it was started without ${name}` }];
  if (entry.digest !== sealed.digest) return [same(check, entry.digest, sealed.digest, `was deployed as ${name}`)];
  if (place === null) return [{ check, verdict: 'unknown', detail: `${name} cannot be read in the installed release` }];
  return place.device === entry.device && place.inode === entry.inode
    ? [{ check, verdict: 'ok', detail: `${name}, the installed file itself: ${entry.digest}` }]
    : [{ check, verdict: 'differs', detail: `it runs a file other than the installed ${name}` }];
}

const same = (check: string, found: string, wanted: string, how: string): AuditCheck =>
  found === wanted
    ? { check, verdict: 'ok', detail: found }
    : { check, verdict: 'differs', detail: `it is ${found}, and ${wanted} ${how}` };
