import { readFileSync } from 'node:fs';
import { type Refusal, refusal } from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';

/** Kernel settings that stop ordinary users from creating user namespaces, each with its remedy. */
const RULES = [
  {
    name: 'kernel.apparmor_restrict_unprivileged_userns',
    bars: '1',
    whose: 'Ubuntu’s rule',
    remedy: 'Give bwrap an AppArmor profile, as docs/guides/builds.md shows, or run Idunn as root.',
  },
  {
    name: 'kernel.unprivileged_userns_clone',
    bars: '0',
    whose: 'the rule',
    remedy: 'Run sysctl -w kernel.unprivileged_userns_clone=1 as root, or run Idunn as root.',
  },
  {
    name: 'user.max_user_namespaces',
    bars: '0',
    whose: 'the rule',
    remedy: 'Set user.max_user_namespaces to 10000 by sysctl as root, or run Idunn as root.',
  },
] as const;

/** Bubblewrap's errors for a missing or powerless user namespace. */
const NO_NAMESPACE = /namespace|uid map|RTM_NEWADDR|not permitted|permission denied/i;

/** The facts needed to explain a bubblewrap failure. */
export interface Failure {
  /** Bubblewrap's error output. */
  readonly said: string;
  /** Bubblewrap's version string, such as `bubblewrap 0.6.1`. */
  readonly version: string;
  readonly uid: number;
  /** The text of a kernel setting; `null` if this kernel has none of the name. */
  readonly setting: (name: string) => string | null;
}

/** Explains why bubblewrap failed, with a remedy. */
export function unable({ said, version, uid, setting }: Failure): Refusal {
  const words = said.trim().slice(0, 500);
  if (/unknown option/i.test(said)) {
    return refusal('sandbox-not-makeable', `${version} is older than 0.8, which a sandbox needs: ${words}`, {
      remedy: 'Install bubblewrap 0.8 or newer, as Debian 12 and Ubuntu 24.04 have it.',
    });
  }
  if (/^setpriv: /m.test(said)) {
    return refusal('sandbox-not-makeable', `This machine does not let a sandbox change to the app’s user: ${words}.`, {
      remedy:
        'The app is not at fault. Find the security profile that confines bwrap with aa-status or journalctl -k, ' +
        'and exempt root from it. Then run idunn doctor.',
    });
  }
  const rule = RULES.find(({ name, bars }) => uid !== 0 && NO_NAMESPACE.test(said) && setting(name) === bars);
  if (rule === undefined) return refusal('sandbox-not-makeable', `bubblewrap could not make a sandbox: ${words}`);
  const { name, bars, whose, remedy } = rule;
  const reason = `${whose} ${name}=${bars} keeps bubblewrap from making a sandbox: ${words}`;
  return refusal('sandbox-not-makeable', reason, { remedy });
}

/** Gathers the facts on this machine and explains the failure. */
export async function whyUnable(bubblewrap: string, uid: number, said: string): Promise<Refusal> {
  const version = await outputOf(bubblewrap, ['--version'], { env: {}, limitMs: 5_000 }).then(
    (stdout) => stdout.trim().slice(0, 100),
    () => 'this bubblewrap',
  );
  return unable({ said, version, uid, setting: readSetting });
}

function readSetting(name: string): string | null {
  try {
    return readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').trim();
  } catch {
    return null;
  }
}
