// `idunn postgres shell` and `idunn mysql shell` in a Compose project: which container runs which command. Pure.
import type { ExecRequest } from '@idunn/client';
import { clientCommand, type ProjectContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';

/** The last part of an image's name, or the name of a service that is built. */
const NAMES = {
  postgres: /^(?:postgres(?:ql)?|postgis|pgvector|pgvecto-rs|pgautoupgrade|paradedb|timescaledb(?:-ha)?)$/,
  mysql: /^(?:mysql|mariadb|percona)(?:-server)?$/,
  redis: /^(?:redis|valkey)$/,
  mariadb: /^mariadb(?:-server)?$/,
  valkey: /^valkey$/,
  mongo: /^mongo(?:db)?$/,
} as const;

export const runsServer = ({ name, image }: ProjectContract['services'][number], kind: keyof typeof NAMES): boolean =>
  NAMES[kind].test(image?.replace(/^.*\//, '').split(/[:@]/)[0] ?? name);

export function databaseCommand(
  { services }: Pick<ProjectContract, 'services'>,
  { target, psql, dump, withLease, container: named, command }: ExecRequest,
): Outcome<{ readonly container: string; readonly command: readonly string[] }> {
  const kind = psql ? 'postgres' : 'mysql';
  const lasting = services.filter(({ isOneOff }) => !isOneOff);
  const servers = lasting.filter((service) => runsServer(service, kind));
  const container = named ?? (servers.length === 1 ? servers[0]?.name : undefined);
  if (container === undefined) {
    const choices = (servers.length > 0 ? servers : lasting).map(({ name }) => name).join(', ');
    const count = servers.length > 0 ? 'several containers' : 'no container';
    const reason = `${target} has ${count} with a known image of ${SERVERS[kind].title}.`;
    return refused(refusal('container-unknown', reason, { remedy: `Add --container with one of: ${choices}.` }));
  }
  const access = withLease ? 'write' : 'read';
  return ok({ container, command: clientCommand(kind, dump ? 'dump' : access, command) });
}
