import {
  multiLine,
  quoted,
  sectionsOf,
  type TomlSection,
  textOfSections,
  tomlOrEmpty,
  valueAt,
  valueIn,
  withKey,
  withLiteral,
  withSection,
} from '@idunn/config/toml';
import { volumeStore } from '@idunn/kernel/text';
import type { AskedVariable, ProposedHealth, Store, Variable } from '../model.ts';
import { POSTGRES_STORE } from '../postgres/logins.ts';
import { type BindingResources, environmentText, ROLL_BACK, rehearsalText, routeText, stateText } from './binding.ts';
import { comment, lines, listOf, paragraphs, setting } from './toml.ts';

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
  /** The image is known to keep no data. Otherwise the binding gets a `[state]` even without `volumes`. */
  readonly isStateless?: boolean;
  readonly health?: ProposedHealth | undefined;
  readonly entrypoint?: readonly string[] | undefined;
  readonly args?: readonly string[] | undefined;
  /** The container gets every variable of the binding. */
  readonly variables: readonly Variable[];
  /** A plan without a value for one of these is refused. */
  readonly asked?: readonly AskedVariable[];
  /** The user at a private registry. Its token is the stored secret that `registrySecretOf` names. */
  readonly registryUser?: string | undefined;
  /** Its machine, if that has an agent. */
  readonly node?: string | undefined;
  /** The app that it is a part of. */
  readonly partOf?: string | undefined;
}

const DEADLINES = [
  '[deadlines]',
  '# The old version has as long to finish its requests as docker stop gives it.',
  'relinquish_ms = 10_000',
  'handover_ms = 20_000',
  '# A new version has cold caches, and gets all requests that waited for it. It has this long to answer one more.',
  'route_ms = 60_000',
].join('\n');

const hostOf = (image: string): string => /^(localhost|[^/]*[.:][^/]*)\//.exec(image)?.[1] ?? 'docker.io';

/** The name of the secret with a registry's token. It includes the host, so that no other registry gets that token. */
export const registrySecretOf = (image: string): string => `registry.${hostOf(image).replaceAll(/[^\w.-]/g, '_')}`;

/** Renders the binding of an image, with its recipe inside. Further tables, such as links, can be appended. */
export const imageBindingText = (service: ImageService, place: BindingResources): string =>
  bindingWith(recipeOf(service, volumeStores(service.volumes)), service, place);

function bindingWith(recipe: string, service: ImageService, place: BindingResources): string {
  const { target, image, protocol, partOf, registryUser } = service;
  const [user] = place.users ?? [];
  return paragraphs([
    comment(`What ${target} may use on this machine. All fields: docs/reference/binding.md.`),
    lines(
      'schema = "idunn.binding/v1"',
      `target = ${quoted(target)}`,
      setting('node', service.node),
      partOf && `part_of = ${quoted(partOf)}`,
    ),
    lines(
      `# idunn up ${target} looks the tag up again. To follow it without a command, add poll = "1h".`,
      '[source]',
      `image = ${quoted(image)}`,
    ),
    lines(
      '# A recipe: docs/reference/recipe.md. The port, volumes and health check that it lacks come from the image.',
      '[source.fallback]',
      `recipe = ${multiLine(recipe)}`,
    ),
    registryUser === undefined
      ? null
      : lines(
          '[registry]',
          `host = ${quoted(hostOf(image))}`,
          `user = ${quoted(registryUser)}`,
          `token = { secret = ${quoted(registrySecretOf(image))} }`,
        ),
    service.isStateless === true ? null : stateText(place.stateRoot, BACK_UP_FIRST),
    ...environmentText(service.variables, []),
    lines(
      '[workload]',
      'driver = "container"',
      'container_root = "mapped"',
      // A container without a port would otherwise share the machine's network.
      protocol === null && 'network = "bridge"',
      user && `user = ${quoted(user)}`,
    ),
    rehearsalText(protocol === 'http'),
    ROLL_BACK,
    protocol === 'http' ? DEADLINES : null,
    ...(protocol === null ? [] : ['[endpoint]', ...routeText(place, protocol === 'tcp')]),
  ]);
}

/** The binding with the recipe inside it changed. A literal string stays one where it can. */
export function withRecipe(binding: string, change: (recipe: string) => string): string {
  const sections = sectionsOf(binding);
  const old = String(valueIn(sections, 'source.fallback', 'recipe'));
  const recipe = change(old);
  const asLiteral = withLiteral(binding, 'source.fallback.recipe', recipe);
  return asLiteral ?? textOfSections(withKey(sections, 'source.fallback', 'recipe', recipe, ''));
}

export const hasImage = (binding: string): boolean => valueAt(tomlOrEmpty(binding), ['source', 'image']) !== undefined;

/** Changes in an image's binding what `service` names, and its route if `isRouted`. All other lines stay. */
export function withImage(binding: string, service: ImageService, place: BindingResources, isRouted: boolean): string {
  // A staging's binding has the recipe in an inline table, which a table of its own replaces here.
  const sections = withKey(sectionsOf(binding), 'source', 'fallback', null, '');
  const written = valueAt(tomlOrEmpty(binding), ['source', 'fallback', 'recipe']);
  const recipe = sectionsOf(typeof written === 'string' ? written : '');
  const ofStores = (key: string) =>
    recipe.flatMap((one) => (one.name.startsWith('state.store') ? [valueIn([one], one.name, key)] : []));
  // New stores are named as a plan names them, so a volume that a plan already kept retains its directory.
  const mounts = [...new Set(service.volumes)].filter((mount) => !ofStores('mount').includes(mount));
  const added = volumeStores(mounts, [...ofStores('id'), ...ofStores('path')]);
  const changed = overlaid(
    recipe.filter(({ name }) => name !== 'health' || service.health === undefined),
    sectionsOf(recipeOf(service, added)),
  );
  const fresh = sectionsOf(bindingWith(textOfSections(changed), service, place));
  const isWanted = ({ name }: TomlSection): boolean =>
    /^(?:source|registry)\b/.test(name) ||
    (/^(?:route|endpoint)\b/.test(name) && isRouted) ||
    (name === 'state' && !sections.some((one) => /^state\b/.test(one.name)));
  const taken = fresh.filter(isWanted).map((one) => ({
    ...one,
    entries: one.entries.filter(({ key }) => key !== 'trusted_proxies' && key !== 'compress'),
  }));
  return textOfSections(overlaid(sections, taken));
}

/** Overlays `fresh` on the sections. A key that already exists keeps its place and its comment. */
const overlaid = (sections: readonly TomlSection[], fresh: readonly TomlSection[]): readonly TomlSection[] =>
  fresh.reduce((all, section) => {
    const old = all.find(({ name }) => name === section.name);
    if (old === undefined) return withSection(all, section, () => false);
    const entries = [
      ...old.entries.map((one) => ({ ...one, text: (section.entries.find(({ key }) => key === one.key) ?? one).text })),
      ...section.entries.filter(({ key }) => !old.entries.some((one) => one.key === key)),
    ];
    return all.with(all.indexOf(old), { ...old, entries });
  }, sections);

const BACK_UP_FIRST = `
# A new image is rehearsed on a copy, and starts after a backup, which comes back if it fails.
backup_on_deploy = true`;

type MountedStore = Store & { readonly mount: string };

/** A store for each directory of a container, named as a plan would name it, and unlike all `taken` names. */
export const volumeStores = (
  volumes: readonly string[],
  taken: readonly unknown[] = [POSTGRES_STORE],
): readonly MountedStore[] =>
  volumes.reduce<MountedStore[]>((all, one) => [...all, volumeStore(one, [...taken, ...all.map(({ id }) => id)])], []);

function recipeOf({ port, entrypoint, args, asked = [], health }: ImageService, kept: readonly MountedStore[]): string {
  const required = asked.map(({ name }) => name);
  const stores = kept.map(({ id, mount }) =>
    lines('[[state.store]]', `id = "${id}"`, 'kind = "files"', `path = "${id}"`, `mount = ${quoted(mount)}`),
  );
  return paragraphs([
    lines(
      '[service]',
      setting('port', port),
      setting('entrypoint', entrypoint),
      setting('args', args),
      setting('required_environment', required),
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
