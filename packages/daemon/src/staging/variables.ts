// Unlike a preview, a staging has a network. So no variable may lead it to a server or a directory of production. Pure.
import { type Binding, isAlwaysGiven } from '@idunn/release';
import { settingOf } from '../variables/settings.ts';

const SERVER_URL =
  /^(?:jdbc:)?(?:postgres|mysql|mariadb|redis|valkey|mongodb|amqp|nats|smtp|memcache)[\w+]*:\/\/(?:[^/@]*@)?([^/:?]*)/;
const SERVER_HOST =
  /(?:^|_)(?:DB|DATABASE|PG|POSTGRES|MYSQL|MARIADB|REDIS|MONGO|MONGODB|SMTP|E?MAIL)_?(?:HOST|HOSTNAME|SERVER)$/;

interface StagingSurroundings {
  readonly links: readonly string[];
  /** In a Compose project, a host name without a dot is that of a container. */
  readonly hasContainers: boolean;
  /** The data directories of production and of staging. */
  readonly roots: { readonly from: string; readonly to: string } | undefined;
}

export function withoutProduction(
  variables: Binding['environment'],
  { links, hasContainers, roots }: StagingSurroundings,
): { readonly environment: Binding['environment']; readonly missing: readonly string[] } {
  const [environment, missing] = [{ ...variables }, [] as string[]];
  const isOwn = (host: string): boolean => links.includes(host) || (hasContainers && /^[\w-]+$/.test(host));
  for (const [name, bound] of Object.entries(variables)) {
    const { kind, value = '' } = settingOf(bound) ?? {};
    if (kind !== 'text' || value === '') continue;
    const host = SERVER_URL.exec(value)?.[1] ?? (SERVER_HOST.test(name) ? value.replace(/:\d+$/, '') : undefined);
    if (host !== undefined && !isOwn(host)) {
      missing.push(name);
      // A recipe that lists the variable needs a value.
      if (isAlwaysGiven(bound)) delete environment[name];
      else environment[name] = '';
    } else if (roots !== undefined && !hasContainers) {
      const text = `${value}/`.replaceAll(`${roots.from}/`, () => `${roots.to}/`).slice(0, -1);
      if (text !== value) environment[name] = typeof bound === 'string' ? text : { ...bound, text };
    }
  }
  return { environment, missing };
}
