// The texts of `idunn add` for a Compose project. A project with only a Dockerfile gets the server in its binding. For
// a project with a compose file, the user is shown the lines to add. Pure.
import type { AddServerRequest } from '@idunn/client';
import {
  type Binding,
  type BindingDocument,
  type ProjectServer,
  passwordVariableOf,
  serverContainer,
} from '@idunn/config';
import { tableText, tomlOf, withSetting } from '@idunn/config/toml';
import { partNamed } from '@idunn/init';
import { type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';

/** The default version of MariaDB in a project. Outside a project, the machine's package decides the version. */
const MARIADB_VERSION = '11';

/**
 * The server container that a request asks for. If it exists already, settings that the request omits stay as they are.
 */
export function wantedContainer({ compose }: Binding, { kind, version, variables }: AddServerRequest): ProjectServer {
  const existing = compose?.servers?.find((one) => one.kind === kind);
  const names = existing === undefined && variables.length === 0 ? [SERVERS[kind].urlVariable] : variables;
  // The last word of a variable's name says which part of the server's URL it gets. The default is the whole URL.
  const parts = names.map((name) => [name, partNamed(name.toUpperCase().split('_').at(-1) ?? '') ?? 'url'] as const);
  return {
    kind,
    version: version ?? existing?.version ?? SERVERS[kind].version ?? MARIADB_VERSION,
    variables: { ...existing?.variables, ...Object.fromEntries(parts) },
  };
}

export function bindingWithServer(
  { binding, document }: BindingDocument,
  server: ProjectServer,
  { dockerfile, replace }: { readonly dockerfile: string; readonly replace: boolean },
): Outcome<string> {
  const { target, compose, environment, route } = binding;
  const [names, password] = [Object.keys(server.variables), passwordVariableOf(server.kind)];
  const others = (compose?.servers ?? []).filter(({ kind }) => kind !== server.kind);

  const shared = names.find((name) => others.some(({ variables }) => Object.hasOwn(variables, name)));
  if (shared !== undefined) {
    const remedy = 'Name another variable with --variable.';
    return refused(refusal('init-exists', `${shared} leads to another server of ${target}.`, { remedy }));
  }
  const taken = names.filter((name) => name !== password && Object.hasOwn(environment, name));
  if (taken.length > 0 && !replace) {
    const remedy = 'To use a new, empty server in its place, add --replace. Back up first: no data moves by itself.';
    return refused(refusal('init-exists', `${target} has a value for ${taken.join(' and ')} already.`, { remedy }));
  }

  const servers = [...others, server].toSorted((one, other) => one.kind.localeCompare(other.kind));
  let text = taken.reduce((edited, name) => withSetting(edited, 'environment', name, null), document.text);
  text = withSetting(text, 'compose', 'dockerfile', tomlOf(dockerfile));
  text = withSetting(text, 'compose', 'servers', tomlOf(servers));
  // The project now has more than one container, so the binding must say which is the website.
  if (route !== undefined && compose?.website === undefined) text = withSetting(text, 'compose', 'website', '"app"');
  if (Object.hasOwn(environment, password)) return ok(text);
  text = withSetting(text, 'environment', password, tomlOf({ secret: password }));
  if (Object.hasOwn(binding.secret, password)) return ok(text);
  return ok(text + tableText(`secret.${password}`, { stored: true, generate: true }));
}

/** The lines to merge into a compose file. Only the owner knows which of several `apps` use the server. */
export function composeLines(server: ProjectServer, apps: readonly string[]): readonly string[] {
  const app = apps.length === 1 ? apps.join() : 'SERVICE';
  const password = `\${${passwordVariableOf(server.kind)}:?}`;
  const { service, volume, variables } = serverContainer(server, password, password);
  const lines = yamlLines({
    services: {
      [app]: { environment: variables, depends_on: { [server.kind]: { condition: 'service_healthy' } } },
      [server.kind]: { ...service, volumes: [`${volume.source}:${volume.target}`] },
    },
    volumes: { [volume.source]: {} },
  });
  const choice = `  # In place of SERVICE, name each service that uses ${server.kind}. You build ${apps.join(', ')}.`;
  return apps.length === 1 ? lines : lines.toSpliced(1, 0, choice);
}

const yamlLines = (table: object): readonly string[] =>
  Object.entries(table).flatMap(([key, value]) =>
    typeof value === 'string' || Array.isArray(value)
      ? [`${key}: ${JSON.stringify(value)}`]
      : [`${key}:`, ...yamlLines(value).map((line) => `  ${line}`)],
  );
