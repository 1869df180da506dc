// Chooses the container and the command for a SQL shell in a Compose project. Pure.
import type { ExecRequest } from '@idunn/client';
import { clientCommand, type ProjectContract } from '@idunn/config';
import {
  DATABASES,
  type DatabaseProduct,
  type Outcome,
  ok,
  refusal,
  refused,
  SERVER_STORE_KINDS,
  SERVERS,
  type ServerKind,
} from '@idunn/kernel';

/** Whether a container runs this kind of database, judged by its image's name, or by its own name if it is built. */
export const runsServer = ({ name, image }: ProjectContract['services'][number], kind: DatabaseProduct): boolean =>
  DATABASES[kind].imageNames.test(image?.replace(/^.*\//, '').split(/[:@]/)[0] ?? name);

/** The kinds of store whose client the request asks for. An ordinary command asks for none. */
export const requestedClients = (request: ExecRequest): readonly ServerKind[] =>
  SERVER_STORE_KINDS.filter((kind) => request[SERVERS[kind].client]);

export function databaseCommand(
  { services }: Pick<ProjectContract, 'services'>,
  kind: ServerKind,
  { target, dump, withLease, container: named, command }: ExecRequest,
): Outcome<{ readonly container: string; readonly command: readonly string[] }> {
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
