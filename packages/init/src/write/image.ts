import { posix } from 'node:path';
import type { AskedVariable, ProposedHealth, Store, Variable } from '../model.ts';
import { type BindingResources, environmentText, RESTART_IF_HUNG, ROLL_BACK, routeText, stateText } from './binding.ts';
import { comment, listOf, paragraphs, quoted } from './toml.ts';

/** What is known of a ready-made image. Each plan reads from the image what is left out here. */
export interface ImageService {
  readonly target: string;
  /** As the user wrote it, such as `nginx` or `ghcr.io/acme/wiki:4`. */
  readonly image: string;
  /** What its route carries. `null`: it gets no route, as a background program. */
  readonly protocol: 'http' | 'tcp' | null;
  /** Where it listens in its container. */
  readonly port?: number | undefined;
  /** The directories to keep, as paths in the container. Any other `VOLUME` of the image is kept too. */
  readonly volumes: readonly string[];
  /** The image was read, and keeps nothing. Otherwise the binding gets a `[state]` even without `volumes`. */
  readonly isStateless?: boolean;
  readonly health?: ProposedHealth | undefined;
  readonly entrypoint?: readonly string[] | undefined;
  readonly args?: readonly string[] | undefined;
  /** The container gets every variable of the binding. */
  readonly variables: readonly Variable[];
  /** A plan without a value for one of these is refused. */
  readonly asked?: readonly AskedVariable[];
  /** The app that it is a part of. */
  readonly partOf?: string | undefined;
}

/** Renders the binding of an image, with its recipe inside. Further tables, such as links, can be appended. */
export function imageBindingText(service: ImageService, place: BindingResources): string {
  const { target, image, protocol, partOf } = service;
  const [user] = place.users ?? [];
  return paragraphs([
    comment(`What ${target} is granted on this machine. All fields: docs/reference/binding.md.`),
    lines('schema = "idunn.binding/v1"', `target = ${quoted(target)}`, partOf && `part_of = ${quoted(partOf)}`),
    lines(
      `# idunn up ${target} looks the tag up again. To follow it without a command, add poll = "1h".`,
      '[source]',
      `image = ${quoted(image)}`,
    ),
    lines(
      '# A recipe: docs/reference/recipe.md. The port, volumes and health check that it lacks come from the image.',
      '[source.fallback]',
      // No quoted word may end the literal string.
      `recipe = '''\n${recipeOf(service).replaceAll("'''", "''\\u0027")}'''`,
    ),
    service.isStateless === true ? null : stateText(place.stateRoot, BACK_UP_FIRST),
    ...environmentText(service.variables, []),
    lines(
      '[workload]',
      'driver = "container"',
      // Without a port, the default is the machine's own network.
      protocol === null && 'network = "bridge"',
      user && `user = ${quoted(user)}`,
    ),
    RESTART_IF_HUNG,
    protocol === 'http' ? ROLL_BACK : null,
    ...(protocol === null ? [] : ['[endpoint]', ...routeText(place, protocol === 'tcp')]),
  ]);
}

const BACK_UP_FIRST = `
# A new image is tried on a copy, and starts after a backup, which comes back if it fails.
backup_on_deploy = true
backup_in_parts = true`;

const lines = (...all: readonly (string | false | undefined)[]): string => all.filter(Boolean).join('\n');

/** A store for each directory of a container. */
export function volumeStores(volumes: readonly string[]): readonly (Store & { readonly mount: string })[] {
  const names = volumes.map((mount) =>
    posix
      .basename(mount)
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-'),
  );
  return volumes.map((mount, at) => {
    const name = /[a-z][a-z0-9-]{0,30}[a-z0-9]/.exec(names[at] ?? '')?.[0] ?? 'data';
    const id = name === names[at] && names.indexOf(name) === at && name !== 'db' ? name : `${name}-${at + 1}`;
    return { id, kind: 'files', path: id, mount };
  });
}

function recipeOf({ port, entrypoint, args, asked = [], health, volumes }: ImageService): string {
  const stores = volumeStores(volumes).map(({ id, mount }) =>
    lines('[[state.store]]', `id = "${id}"`, 'kind = "files"', `path = "${id}"`, `mount = ${quoted(mount)}`),
  );
  return paragraphs([
    lines(
      '[service]',
      port !== undefined && `port = ${port}`,
      entrypoint?.[0] !== undefined && `entrypoint = ${listOf(entrypoint)}`,
      args?.[0] !== undefined && `args = ${listOf(args)}`,
      asked.length > 0 && `required_environment = ${listOf(asked.map(({ name }) => name))}`,
    ),
    health === undefined
      ? null
      : lines(
          '[health]',
          `kind = ${quoted(health.kind)}`,
          'path' in health && `path = ${quoted(health.path)}`,
          'status' in health && `status = [${health.status.join(', ')}]`,
          'host' in health && `host = ${quoted(health.host)}`,
          'argv' in health && `argv = ${listOf(health.argv)}\ntimeout_ms = 30_000`,
          'freshness_ms = 90_000',
        ),
    ...stores,
  ]);
}
