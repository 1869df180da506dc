// Chooses the process type in which a command runs, and the client for a SQL shell in a container. Pure.
import type { ExecRequest } from '@idunn/client';
import { clientCommand, containersOf, type Plan, type ProcessType } from '@idunn/config';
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
export const runsServer = ({ name, image }: Pick<ProcessType, 'name' | 'image'>, kind: DatabaseProduct): boolean =>
  DATABASES[kind].imageNames.test(image?.replace(/^.*\//, '').split(/[:@]/)[0] ?? name);

/** The kinds of store whose client the request asks for. An ordinary command asks for none. */
export const requestedClients = (request: ExecRequest): readonly ServerKind[] =>
  SERVER_STORE_KINDS.filter((kind) => request[SERVERS[kind].client]);

interface ChosenProcess {
  /** Without a container, the command runs beside the main program. */
  readonly container: string | undefined;
  /** The command of a database's client inside that container. */
  readonly client?: readonly string[];
}

export function chooseProcess({ launch, state, target }: Plan, request: ExecRequest): Outcome<ChosenProcess> {
  const [containers, kinds] = [containersOf(launch), requestedClients(request)];
  if (request.container !== undefined && containers.length === 0) {
    const remedy = 'Run the command again without a container’s name.';
    return refused(refusal('container-unknown', `${target} is no Compose project.`, { remedy }));
  }
  if (containers.length > 0 && kinds[0] !== undefined) return databaseClient(containers, kinds[0], request);
  if (request.dump) {
    const remedy = `Run idunn backup ${target}, whose backup holds a dump.`;
    return refused(refusal('request-invalid', '--dump is for a database in a Compose project.', { remedy }));
  }
  const missingKind = kinds.find((requested) => state?.[requested] === undefined);
  if (missingKind !== undefined) {
    const { notUsedCode, title } = SERVERS[missingKind];
    return refused(refusal(notUsedCode, `The live release of ${target} has no ${title} store.`));
  }
  return ok({ container: request.container ?? containers.find(({ role }) => role === 'main')?.name });
}

export function databaseClient(
  containers: readonly Pick<ProcessType, 'name' | 'image' | 'role'>[],
  kind: ServerKind,
  { target, dump, withLease, container: named, command }: ExecRequest,
): Outcome<ChosenProcess> {
  const lasting = containers.filter(({ role }) => role !== 'one-off');
  const servers = lasting.filter((service) => runsServer(service, kind));
  const container = named ?? (servers.length === 1 ? servers[0]?.name : undefined);
  if (container === undefined) {
    const choices = (servers.length > 0 ? servers : lasting).map(({ name }) => name).join(', ');
    const count = servers.length > 0 ? 'several containers' : 'no container';
    const reason = `${target} has ${count} with a known image of ${SERVERS[kind].title}.`;
    return refused(refusal('container-unknown', reason, { remedy: `Add --container with one of: ${choices}.` }));
  }
  const access = withLease ? 'write' : 'read';
  return ok({ container, client: clientCommand(kind, dump ? 'dump' : access, command) });
}
