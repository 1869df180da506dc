import type { DoctorCheck } from '@idunn/client';
import { good, note, unknown } from './check.ts';

/** The checks whose notes mean that the server is not ready. */
const NEEDED = [
  'start at boot',
  'backups',
  'off-site backups',
  'memory limits',
  'notifications',
  'heartbeat',
  'services',
];

/** The last line of `doctor`, which sums up the others. It never changes the exit code. */
export function production(checks: readonly DoctorCheck[]): DoctorCheck {
  const check = 'ready for production';
  if (!checks.some((one) => one.check === 'backups')) return unknown(check, 'only a daemon of this version can tell');
  const open = checks.filter((one) => one.verdict === 'bad' || (one.verdict !== 'good' && NEEDED.includes(one.check)));
  const names = new Set(open.map((one) => one.check));
  return names.size === 0 ? good(check, 'yes') : note(check, `not yet; see above: ${[...names].join(', ')}`);
}
