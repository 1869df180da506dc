import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { NginxSettings } from '@idunn/config';
import { messageOf } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { runProxy } from '../proxies/program.ts';
import type { NginxContext } from './places.ts';
import { includeRemedy, withInclude } from './program.ts';

const PROVES = 'which member nginx serves, by asking it; an HTTP switch needs no reload, and holds requests';

/**
 * Checks whether this user can install nginx fragments for a context. Changes nothing, and works while nginx is down.
 */
export async function tryNginx(settings: NginxSettings, context: NginxContext = 'http'): Promise<DriverTrial> {
  const { program, configuration } = settings;
  const unusable = (because: string, remedy: string): DriverTrial => ({ kind: 'unusable', because, remedy });
  if (!existsSync(program)) {
    const remedy = 'Install nginx (apt-get install nginx), or set nginx.program in fleet.toml.';
    return { kind: 'missing', because: `${program} is not there.`, remedy };
  }
  const { ok, said } = await runProxy(settings, '-V');
  const version = ok ? /nginx version: \S+\/(\S+?);/.exec(said)?.[1] : undefined;
  if (version === undefined)
    return unusable(`${said}.`, 'Set nginx.program in fleet.toml to an nginx that only root can change.');
  if (!said.includes('http_auth_request_module')) {
    return unusable(`${program} lacks the module auth_request.`, 'Install the nginx of your distribution.');
  }
  try {
    for (const one of new Set(['http', context] as const)) {
      const isRead = withInclude(readFileSync(configuration, 'utf8'), settings, one, '') !== null;
      if (!isRead || !existsSync(settings[one])) {
        return unusable(`nginx reads no fragments from ${settings[one]}.`, includeRemedy(settings, one));
      }
      for (const directory of [dirname(configuration), settings[one]]) accessSync(directory, constants.W_OK);
    }
  } catch (error) {
    return unusable(
      `${messageOf(error)}.`,
      'Run the daemon as root, or name an nginx of this user in [nginx] of fleet.toml.',
    );
  }
  return { kind: 'usable', version, proves: PROVES };
}
