import { type Answer, answered } from '@idunn/client';
import { jsonOf } from '../remote/greeting.ts';
import { whyNoGreeting } from '../remote/no-greeting.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { runOverSsh } from './shell.ts';

/** What a server has, as its login sees it. */
export interface SurveyedServer {
  readonly user: string;
  /** As `uname -n` prints it. */
  readonly hostName: string;
  /** As `uname -sm` prints it. */
  readonly machine: string;
  /**
   * How the login can become root. `password` means that sudo exists, but asks for a password or refuses. `bridge` is
   * like `password`, except that sudo runs `idunn bridge` without asking.
   */
  readonly privilege: 'root' | 'sudo' | 'bridge' | 'password' | 'none';
  readonly hasSystemd: boolean;
  readonly hasApt: boolean;
  /** The user has a fleet in the home directory, which needs no root. */
  readonly hasOwnFleet: boolean;
  /** `idunn machine add` has installed an agent that starts at boot. */
  readonly hasAgent: boolean;
  /** Debian's names of the packages that Idunn needs and does not find. */
  readonly missing: readonly string[];
  readonly installed: InstalledIdunn | null;
}

export interface InstalledIdunn {
  readonly version: string;
  readonly build: string;
  /** The directory that holds `bin/idunn`. */
  readonly prefix: string;
  /** The login can replace it without root. */
  readonly isWritable: boolean;
}

/** A read-only script that prints facts about a server. Each has a prefix, because a login script may print too. */
const SURVEY = `
PATH="$PATH:/usr/local/bin:/usr/sbin:/sbin:$HOME/.local/bin"
fact() { printf '\\nidunn-survey %s=%s\\n' "$1" "$2"; }
has() { command -v "$1" > /dev/null; }
fact user "$(id -un)"
fact name "$(uname -n)"
fact machine "$(uname -sm)"
if [ "$(id -u)" = 0 ]; then fact privilege root
elif ! has sudo; then fact privilege none
elif sudo -n true < /dev/null 2> /dev/null; then fact privilege sudo
elif sudo -n idunn bridge < /dev/null 2> /dev/null | grep -q idunn-bridge/; then fact privilege bridge
else fact privilege password; fi
[ -d /run/systemd/system ] && fact systemd yes
has apt-get && fact apt yes
[ -f "$HOME/.config/idunn/fleet.toml" ] && fact fleet yes
grep -qs /opt/idunn-agent /etc/systemd/system/idunn-*.service && fact agent yes
missing=
has git || missing="$missing git"
has bwrap || missing="$missing bubblewrap"
has setfacl || missing="$missing acl"
ldconfig -p | grep -q 'libatomic\\.so\\.1' || missing="$missing libatomic1"
[ -e /etc/ssl/certs/ca-certificates.crt ] || [ -e /etc/pki/tls/cert.pem ] || missing="$missing ca-certificates"
fact missing "$missing"
if has idunn; then
  root=$(readlink -f "$(command -v idunn)") && root=\${root%/bin/idunn}
  fact version "$(cat "$root/dist/version.json")"
  case $root in */lib/node_modules/idunn) fact prefix "\${root%/lib/node_modules/idunn}" ;; esac
  [ -w "$root/.." ] && fact writable yes
fi
fact end yes
`;

export async function surveyServer(destination: SshDestination): Promise<Answer<SurveyedServer>> {
  const result = await runOverSsh(destination, ['sh'], [SURVEY]);
  if (!result.ok) return result;
  const facts = new Map(
    [...result.value.out.matchAll(/^idunn-survey (\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]),
  );
  if (!facts.has('end')) return { ok: false, refusal: whyNoGreeting(destination.host.url, result.value) };
  const { version = '0', build = '' } = (jsonOf(facts.get('version') ?? '') ?? {}) as Partial<InstalledIdunn>;
  const place = { prefix: facts.get('prefix') ?? DEFAULT_PREFIX, isWritable: facts.has('writable') };
  return answered({
    user: facts.get('user') ?? '',
    hostName: facts.get('name') ?? '',
    machine: facts.get('machine') ?? '',
    privilege: facts.get('privilege') as SurveyedServer['privilege'],
    hasSystemd: facts.has('systemd'),
    hasApt: facts.has('apt'),
    hasOwnFleet: facts.has('fleet'),
    hasAgent: facts.has('agent'),
    missing: facts.get('missing')?.match(/\S+/g) ?? [],
    installed: facts.has('version') ? { version, build, ...place } : null,
  });
}

export const DEFAULT_PREFIX = '/usr/local';
