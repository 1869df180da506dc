import { type Binding, FALLBACK_RECIPE, isFault, parseDocument, parseImageName, refusedFaults } from '@idunn/config';
import { ANY_ANSWER, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { volumeStore } from '@idunn/kernel/text';
import { parse, stringify } from 'smol-toml';
import type { ImageFacts } from './image-facts.ts';

type Table = Readonly<Record<string, unknown>>;

/** The recipe is checked only once it is complete, so here any value may be of any type. */
const tableOf = (value: unknown): Table => Object(value) as Table;
const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const storesIn = (recipe: Table): readonly Table[] => itemsOf(tableOf(recipe['state'])['store']).map(tableOf);

/**
 * The timeout of the default health check. It fetches `/`, a whole page, which a small server may be slow to render
 * during a rehearsal.
 */
const PAGE_MS = 10_000;

export interface ReadImage {
  /** The image's name with its tag, for messages. */
  readonly name: string;
  /** `REPOSITORY@DIGEST` */
  readonly pinned: string;
  readonly facts: ImageFacts;
}

/**
 * Completes the recipe in a binding with what its image declares. `notes` tell the user which defaults were chosen.
 * `served` is the recipe that served last, and the volumes of its image.
 */
export function imageRecipe(
  binding: Binding,
  { name, pinned, facts }: ReadImage,
  served: { readonly recipe: string; readonly volumes: readonly string[] },
): Outcome<{ readonly recipe: string; readonly notes: readonly string[] }> {
  const { target, source, endpoint, route, environment, workload } = binding;
  const document = parseDocument(source.fallback?.recipe ?? '', FALLBACK_RECIPE);
  if (isFault(document)) return refusedFaults([document]);
  const [written, service] = [document.value, tableOf(document.value['service'])];
  // After a rollback or a recovery, the binding may still name the image that was given up.
  const bound = parseImageName(source.image ?? '');
  const resolvedImage = pinned.startsWith(`${name}@`) ? pinned : name;
  const imageArgument = name === `${bound?.repository}:${bound?.tag}` ? source.image : resolvedImage;
  const upCommand = `idunn up ${target} --image ${imageArgument}`;
  if ('image' in service) {
    const remedy = 'Take service.image out of source.fallback.recipe.';
    return refused(refusal('image-unusable', `The binding of ${target} names two images.`, { remedy }));
  }

  const listens = endpoint !== undefined && service['socket'] !== true && workload.network !== 'host';
  const port = service['port'] ?? (listens ? facts.port : undefined);
  if (port === null) return portUnknown(name, facts, upCommand);

  const mounted = workload.mount.map(({ destination }) => destination);
  const isUnplaced = (path: string): boolean => ![...mounted, ...itemsOf(service['scratch'])].includes(path);
  const volumes = facts.volumes.filter(isUnplaced);
  if (binding.state === undefined && volumes.length > 0) {
    const reason = `${name} keeps data in ${volumes.join(' and ')}, and the binding of ${target} has no [state].`;
    return refused(refusal('image-volume-unplaced', reason, { remedy: `To give it one, run ${upCommand}` }));
  }

  const servedStores = storesIn(parse(served.recipe)).filter(({ kind }) => kind === 'files');
  const store = keptStores(storesIn(written), servedStores);
  for (const path of volumes.filter((volume) => store.every(({ mount }) => mount !== volume))) {
    const added = volumeStore(
      path,
      store.flatMap((entry) => [entry['id'], entry['path']]),
    );
    // Refuse if the image has moved its data directory. The program would start without its data, and might still pass
    // its health check.
    const isMoved = (mount: string): boolean =>
      path.startsWith(`${mount}/`) || (served.volumes.includes(mount) && !facts.volumes.includes(mount));
    const movedStore = servedStores.find(({ mount }) => isMoved(String(mount)));
    if (movedStore !== undefined) {
      const [from, to] = [movedStore['path'], added.path].map(
        (storePath) => `${binding.state?.root}/${String(storePath)}`,
      );
      const oldMount = String(movedStore['mount']);
      const reason = `${name} keeps data in ${path}, which would be empty: so far it is in ${oldMount}.`;
      const remedy =
        `Read the image’s notes on upgrading. To take data along, run idunn down ${target}, and copy it with cp -a ` +
        `from ${from} to ${to}. Then, or to begin empty, run ${upCommand} --volume ${path}`;
      return refused(refusal('image-volume-unplaced', reason, { remedy }));
    }
    store.push(added);
  }
  // A state needs at least one store, so add a placeholder. The binding's state may be from before the image was read.
  if (store.length === 0) store.push({ id: 'unused', kind: 'files', path: 'unused' });
  const scratch = [...itemsOf(service['scratch']), ...facts.scratch.filter(isUnplaced)].filter(
    (path) => path !== '/tmp' && store.every(({ mount }) => mount !== path),
  );

  const protocol = service['protocol'] ?? (endpoint && (route?.protocol ?? 'tcp'));
  const [health, healthNote] = chooseHealthCheck(facts, protocol);
  const recipe = stringify({
    schema: 'idunn.recipe/v1',
    target,
    ...written,
    service: {
      image: pinned,
      port,
      protocol,
      routed: route !== undefined,
      ...service,
      ...(scratch.length > 0 && { scratch }),
      required_environment: [...new Set([...itemsOf(service['required_environment']), ...Object.keys(environment)])],
    },
    health: written['health'] ?? { ...health, freshness_ms: 90_000 },
    ...(binding.state && { state: { ...tableOf(written['state']), store } }),
  });

  const isPortGuessed = listens && service['port'] === undefined && facts.ports.length > 1;
  const notes = [
    isPortGuessed &&
      `${name} has the ports ${facts.ports.join(', ')}, and only ${facts.port} is served. ${portHint(upCommand)}`,
    written['health'] === undefined &&
      healthNote !== null &&
      `${name} has no health check, so ${healthNote}.` +
        (protocol === 'http' ? ` To name a page, run ${upCommand} --health /PATH` : ''),
  ];
  return ok({ recipe, notes: notes.filter((note) => note !== false) });
}

const portHint = (upCommand: string): string => `To name the port, run ${upCommand} --container-port PORT`;

function portUnknown(name: string, { ports }: ImageFacts, upCommand: string): Outcome<never> {
  const has = ports.length === 0 ? 'declares no port' : `has the ports ${ports.join(', ')}`;
  const reason = `${name} ${has}, and nothing tells where visitors reach it.`;
  return refused(refusal('image-unusable', reason, { remedy: portHint(upCommand) }));
}

/** A store that has served stays, even if the image no longer declares it: the program may still write there. */
const keptStores = (listed: readonly Table[], served: readonly Table[]): Table[] => [
  ...listed,
  ...served.filter(
    ({ mount, path }) => !listed.some((entry) => entry['path'] === path || (mount && entry['mount'] === mount)),
  ),
];

/** Chooses the health check. If it is a default, the second value tells the user what it checks. */
function chooseHealthCheck({ check }: ImageFacts, protocol: unknown): readonly [Table, string | null] {
  if (check !== null) return [{ kind: 'command', argv: check.argv, timeout_ms: check.timeoutMs }, null];
  if (protocol === undefined) return [{ kind: 'process' }, 'Idunn sees only that it runs'];
  if (protocol !== 'http') return [{ kind: 'tcp' }, 'by default it is healthy while it accepts connections'];
  return [
    { kind: 'http', path: '/', status: ANY_ANSWER, timeout_ms: PAGE_MS },
    'by default it is healthy while / answers, even with a redirect or 404',
  ];
}
