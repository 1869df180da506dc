// Makes the commands that the page shows work on the reader's computer, in any directory.
import { quoted } from './shell-quote.ts';

const ROOT_FLEET = '/etc/idunn';
const LOOPBACK = /^(?:127\.[\d.]+|\[::1\]|(?:.+\.)?localhost)$/;
/**
 * Matches a command that a text tells the reader to run. It skips `idunn daemon` and `idunn agent`, which cannot be
 * started from another machine.
 */
const COMMAND = /(?<=^|`|&& |[:.;,] |\b(?:[Rr]un|[Uu]se|with|then|or) )idunn (?!daemon|agent)(?=[a-z])/g;

export interface CommandPlace {
  /** The value of `--host`; `null` if the daemon runs where `idunn open` does. */
  readonly host: string | null;
  /** The value of `--fleet`; `null` for the root fleet in /etc/idunn, which needs no option. */
  readonly fleet: string | null;
}

/**
 * Works out `--host` and `--fleet`. Without a relay, the dashboard's host name also names the server. The ssh user is
 * known only for a root fleet, so other fleets get the placeholder USER.
 */
export function placeOf(relayed: string | null, hostname: string, directory: string = ROOT_FLEET): CommandPlace {
  const fleet = directory === ROOT_FLEET ? null : directory;
  const byName = LOOPBACK.test(hostname) ? null : `ssh://${fleet === null ? 'root' : 'USER'}@${hostname}`;
  return { host: relayed ?? byName, fleet };
}

/**
 * Adds `--host` and `--fleet` to each command in a text. If a command already has `--fleet`, the option means "all
 * services" there, so no second one is added.
 */
export const withPlace = (text: string, { host, fleet }: CommandPlace): string =>
  text.replaceAll(COMMAND, (start: string, at: number) => {
    const [own = ''] = text.slice(at + start.length).split(/`|\bidunn /);
    if (own.includes(' --host')) return start;
    const server = host === null ? '' : `--host ${quoted(host.replace(/^ssh:\/\/(?=root@)/, ''))} `;
    return start + server + (fleet === null || own.includes(' --fleet') ? '' : `--fleet ${quoted(fleet)} `);
  });

/** The server as an argument of `ssh`. */
export const sshArgument = ({ host }: CommandPlace): string => quoted(host?.replace('+sudo', '') ?? 'USER@SERVER');
