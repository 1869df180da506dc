// Generates the shape of a Compose project from a seed's dice. Pure.
import type { Dice } from '@idunn/simulator';

/** `own` is a folder of the container itself. `bound-volume` is a named volume whose device is a host's folder. */
export const STORAGE = ['named', 'anonymous', 'relative', 'host', 'external', 'bound-volume', 'own'] as const;
export type Storage = (typeof STORAGE)[number];

/** `ignored-link` leads to a tracked file, and `tracked-link` to an ignored one. */
export const ARRANGEMENTS = ['ignored', 'tracked', 'ignored-link', 'tracked-link'] as const;
export type Arrangement = (typeof ARRANGEMENTS)[number];

export const LAYOUTS = ['flat', 'anchors', 'many-anchors', 'extends', 'include'] as const;

/** A folder to which a container writes. */
export interface Place {
  readonly storage: Storage;
  /** Names the volume or folder. Two services with the same source share it. */
  readonly source: string;
  readonly path: string;
}

export interface Service {
  readonly name: 'web' | 'worker' | 'mail';
  readonly replicas: number;
  readonly places: readonly Place[];
  /** Where its port is published. */
  readonly address: '0.0.0.0' | '127.0.0.1' | null;
}

export interface Project {
  /** The first is the website. */
  readonly services: readonly [Service, ...Service[]];
  readonly restart: 'always' | 'unless-stopped';
  readonly layout: (typeof LAYOUTS)[number];
  readonly dotEnv: Arrangement;
  readonly usesEnvFile: boolean;
  readonly settings: Arrangement;
  readonly mountsSettingsFolder: boolean;
  /** An ignored `compose.override.yaml` adds a variable. */
  readonly hasOverride: boolean;
}

function placesOf(dice: Dice, name: Service['name'], always: Storage): readonly Place[] {
  const chosen = STORAGE.filter((storage) => dice.hits(0.3) || storage === always);
  // Idunn tells by its name that a container's own folder holds data.
  const pathOf = (storage: Storage): string => `/${name}-${storage === 'own' ? 'uploads' : storage}`;
  return chosen.map((storage) => ({ storage, source: `${name}-${storage}`, path: pathOf(storage) }));
}

export function projectOf(dice: Dice): Project {
  const anyMount = (): Storage => dice.pick(STORAGE.filter((storage) => storage !== 'own'));
  const anyAddress = (): Service['address'] => (dice.hits(0.7) ? '0.0.0.0' : '127.0.0.1');
  const web: Service = { name: 'web', replicas: 1, places: placesOf(dice, 'web', anyMount()), address: anyAddress() };
  const shared = web.places.filter(({ storage }) => storage !== 'own' && storage !== 'anonymous' && dice.hits(0.3));
  const worker: Service = {
    name: 'worker',
    replicas: dice.between(1, 2),
    places: [...placesOf(dice, 'worker', dice.hits(0.5) ? 'anonymous' : anyMount()), ...shared],
    address: null,
  };
  const mail: Service = { name: 'mail', replicas: 1, places: placesOf(dice, 'mail', 'named'), address: anyAddress() };
  return {
    services: [web, ...(dice.hits(0.6) ? [worker] : []), ...(dice.hits(0.4) ? [mail] : [])],
    restart: dice.pick(['always', 'unless-stopped']),
    layout: dice.pick(LAYOUTS),
    dotEnv: dice.pick(['ignored', ...ARRANGEMENTS]),
    usesEnvFile: dice.hits(0.5),
    settings: dice.pick(['ignored', ...ARRANGEMENTS]),
    mountsSettingsFolder: dice.hits(0.5),
    hasOverride: dice.hits(0.15),
  };
}

export const sourcesOf = ({ services }: Project, ...storages: readonly Storage[]): readonly string[] => [
  ...new Set(
    services.flatMap(({ places }) =>
      places.flatMap(({ storage, source }) => (storages.includes(storage) ? source : [])),
    ),
  ),
];
