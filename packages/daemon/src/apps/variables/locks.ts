// Decides which variables and secrets a session of the page may change: those that only the app reads. All others need
// the operator's command line.
import type { ChangeVariablesRequest } from '@idunn/client';
import { type Binding, boundSecrets, sharedNameOf, type WrittenVariable } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { machineGrantsOf } from '../project-binding/machine-grants.ts';
import { boundTo, type Secrecy, settingOf, writtenFor } from './settings.ts';

/**
 * bubblewrap, nsenter and setpriv get the app's environment while they still have Idunn's rights. With these variables
 * the C library would load code or open files there; see "Secure-execution mode" in ld.so(8). Idunn searches PATH.
 */
const LAUNCH_VARIABLE =
  /^(?:(?:LD|GLIBC|GCONV|SYSTEMD)_.*|(?:LOC|NLS|NIS_|MUSL_LOC)?PATH|MALLOC_TRACE|GETCONF_DIR|TZDIR)$/i;
const RESOLVER_VARIABLE = /^(?:HOSTALIASES|LOCALDOMAIN|RESOLV_HOST_CONF|RES_OPTIONS)$/;
/** The C library reads a locale with a slash as a path. */
const LOCALE_VARIABLE = /^(?:LANG|LANGUAGE|LC_\w+)$/;

const READ_AT_LAUNCH = 'The programs that start the app read it too.';
const REACHES_MACHINE = 'This project’s containers reach the machine.';
const SHARED = 'Several services share its value.';
const MANAGED_SERVER = 'Idunn sets up this server, and logs in to it.';

export const whyReadAtLaunch = (name: string, value: string | null): string | undefined =>
  LAUNCH_VARIABLE.test(name) || RESOLVER_VARIABLE.test(name) || (LOCALE_VARIABLE.test(name) && value?.includes('/'))
    ? READ_AT_LAUNCH
    : undefined;

export function whyVariableLocked(
  binding: Binding,
  { name, value }: ChangeVariablesRequest['variables'][number],
  secrecy: Secrecy = {},
): string | undefined {
  if (binding.source.server !== undefined) return MANAGED_SERVER;
  if (machineGrantsOf(binding).length > 0) return REACHES_MACHINE;
  if (whyReadAtLaunch(name, value)) return READ_AT_LAUNCH;
  if (sharedNameOf(binding, name) !== undefined) return SHARED;
  const written = writtenFor(binding, { name, value: value || 'any' }, value === null ? { public: [name] } : secrecy);
  if (!written.ok) return 'Idunn fills it in at each start.';
  return written.value && 'secret' in written.value ? whySecretLocked(binding, written.value.secret) : undefined;
}

/**
 * Why the page may not restore a setting of an earlier release, which only an operator may have been allowed to give.
 */
export function whySettingLocked(binding: Binding, name: string, setting: WrittenVariable | null): string | undefined {
  if (setting === null) return undefined;
  if ('text' in setting) return whyReadAtLaunch(name, setting.text);
  // The secret's value is not known here, so assume the worst: that it contains a slash.
  return whyReadAtLaunch(name, '/') ?? whySecretLocked(binding, setting.secret);
}

export function whySecretLocked(binding: Binding, name: string): string | undefined {
  if (binding.source.server !== undefined) return MANAGED_SERVER;
  if (machineGrantsOf(binding).length > 0) return REACHES_MACHINE;
  const usesSecret = (candidate: Binding): boolean => boundSecrets(candidate).some((secret) => secret.name === name);
  const fetched = Object.entries(binding.secret).filter(([, table]) => table.stored !== true);
  if (fetched.some(([secretName]) => secretName === name)) return 'It comes from a file, a command or a server.';
  if (usesSecret({ ...binding, environment: {}, secret: Object.fromEntries(fetched) })) {
    return 'The build, another service or Idunn itself uses it.';
  }
  // Reserve unused lower-case names. Otherwise a later `idunn postgres setup` could store Idunn's login under a name
  // that the app reads.
  if (!usesSecret(binding) && !/[A-Z_]/.test(name)) return 'Names in small letters are kept for Idunn’s own secrets.';
  const readers = Object.keys(binding.environment).filter(
    (variable) => settingOf(boundTo(binding, variable))?.value === name,
  );
  if (readers.some((variable) => sharedNameOf(binding, variable) !== undefined)) return SHARED;
  return [name, ...readers].some((variable) => whyReadAtLaunch(variable, '/')) ? READ_AT_LAUNCH : undefined;
}

/** The refusal for the first name that has a reason; `null` if none has. */
export function lockedRefusal(reasons: readonly (readonly [string, string | undefined])[]): Outcome<never> | null {
  const [name, why] = reasons.find(([, reason]) => reason !== undefined) ?? [];
  const remedy = 'An operator can change it with `idunn env set` or `idunn secret set`.';
  return why ? refused(refusal('role-insufficient', `The page cannot change ${name}. ${why}`, { remedy })) : null;
}
