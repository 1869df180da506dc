// A session of the page may change what only the app reads. All else stays with the operator's command line.
import type { ChangeVariablesRequest } from '@idunn/client';
import { type Binding, boundSecrets, type WrittenVariable } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { machineGrantsOf } from '../project-binding/machine-grants.ts';
import { boundTo, settingOf, writtenFor } from './settings.ts';

/**
 * bubblewrap, nsenter and setpriv get the app's environment while they still have Idunn's rights. With these variables
 * the C library would load code or open files there; see "Secure-execution mode" in ld.so(8). Idunn searches PATH.
 */
const OF_LAUNCH = /^(?:(?:LD|GLIBC|GCONV|SYSTEMD)_.*|(?:LOC|NLS|NIS_|MUSL_LOC)?PATH|MALLOC_TRACE|GETCONF_DIR|TZDIR)$/i;
const OF_RESOLVER = /^(?:HOSTALIASES|LOCALDOMAIN|RESOLV_HOST_CONF|RES_OPTIONS)$/;
/** The C library reads a locale with a slash as a path. */
const OF_LOCALE = /^(?:LANG|LANGUAGE|LC_\w+)$/;

const LAUNCH = 'The programs that start the app read it too.';
const MACHINE = 'This project’s containers reach the machine.';
const SERVER = 'Idunn sets up this server, and logs in to it.';

export const whyReadAtLaunch = (name: string, value: string | null): string | undefined =>
  OF_LAUNCH.test(name) || OF_RESOLVER.test(name) || (OF_LOCALE.test(name) && value?.includes('/')) ? LAUNCH : undefined;

export function whyVariableLocked(
  binding: Binding,
  { name, value }: ChangeVariablesRequest['variables'][number],
  secret = false,
): string | undefined {
  if (binding.source.server !== undefined) return SERVER;
  if (machineGrantsOf(binding).length > 0) return MACHINE;
  if (whyReadAtLaunch(name, value)) return LAUNCH;
  const written = writtenFor(binding, { name, value: 'any' }, { secret });
  if (!written.ok) return 'Idunn fills it in at each start.';
  return written.value && 'secret' in written.value ? whySecretLocked(binding, written.value.secret) : undefined;
}

/**
 * Why the page may not restore a setting of an earlier release, which only an operator may have been allowed to give.
 */
export function whySettingLocked(binding: Binding, name: string, setting: WrittenVariable | null): string | undefined {
  if (setting === null) return undefined;
  if ('text' in setting) return whyReadAtLaunch(name, setting.text);
  return whyReadAtLaunch(name, '/') ?? whySecretLocked(binding, setting.secret);
}

export function whySecretLocked(binding: Binding, name: string): string | undefined {
  if (binding.source.server !== undefined) return SERVER;
  if (machineGrantsOf(binding).length > 0) return MACHINE;
  const isIn = (of: Binding): boolean => boundSecrets(of).some((one) => one.name === name);
  const fetched = Object.entries(binding.secret).filter(([, table]) => table.stored !== true);
  if (fetched.some(([one]) => one === name)) return 'It comes from a file, a command or a server.';
  if (isIn({ ...binding, environment: {}, secret: Object.fromEntries(fetched) })) {
    return 'The build, another service or Idunn itself uses it.';
  }
  // A later `idunn postgres setup` would store Idunn's login under the name that the app reads.
  if (!isIn(binding) && !/[A-Z_]/.test(name)) return 'Names in small letters are kept for Idunn’s own secrets.';
  const readers = Object.keys(binding.environment).filter((one) => settingOf(boundTo(binding, one))?.value === name);
  return [name, ...readers].some((one) => whyReadAtLaunch(one, '/')) ? LAUNCH : undefined;
}

/** The refusal for the first name that has a reason; `null` if none has. */
export function lockedRefusal(reasons: readonly (readonly [string, string | undefined])[]): Outcome<never> | null {
  const [name, why] = reasons.find(([, one]) => one !== undefined) ?? [];
  const remedy = 'An operator can change it with `idunn env set` or `idunn secret set`.';
  return why ? refused(refusal('role-insufficient', `The page cannot change ${name}. ${why}`, { remedy })) : null;
}
