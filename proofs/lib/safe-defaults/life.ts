// Generates a project and all that happens to it from one seed. Pure.
import { type Dice, dice as diceOf } from '@idunn/simulator';
import { type Place, type Project, projectOf, type Service } from './project.ts';

export interface ContainerName {
  readonly service: Service['name'];
  /** From 0. */
  readonly replica: number;
}

export type Step =
  | { readonly kind: 'first-up' }
  | { readonly kind: 'write'; readonly scripts: readonly (ContainerName & { readonly script: string })[] }
  | ({ readonly kind: 'crash' } & ContainerName)
  /** A commit changes one variable of this service. */
  | { readonly kind: 'release'; readonly service: Service['name'] }
  /** A version that deletes this folder at its start. The operator does not mean that, and reverts it. */
  | { readonly kind: 'harmful-release'; readonly deletes: string }
  | { readonly kind: 'edit-env' | 'edit-settings' | 'set-password' | 'restart' | 'down-up' | 'backup' }
  /** `backup` counts the life's backups from 0. */
  | { readonly kind: 'restore'; readonly backup: number };

/** They hit every project on a host, so all lives meet them in this order. */
export const HOST_EVENTS = ['docker-restart', 'reboot'] as const;
export type HostEvent = (typeof HOST_EVENTS)[number];

export interface Life {
  readonly seed: number;
  readonly project: Project;
  /** The steps before, between and after the `HOST_EVENTS`. */
  readonly acts: readonly (readonly Step[])[];
}

/** Each changes the file `$f`, and `$t` is a new text. One whose file is gone fails on both sides alike. */
const WRITES = [
  'echo $t > $f',
  'echo $t >> $f',
  'printf $t | dd of=$f conv=notrunc',
  'truncate -s 3 $f',
  'truncate -s 200000 $f',
  'echo $t > $f.new && mv $f.new $f',
  'mv $f $f.$t',
  'rm $f',
  'ln $f $f.$t',
  'ln -s $f $f.$t',
  'chmod 600 $f && chown 1000:1000 $f',
  'mkdir -p $t/empty && echo $t > "$t/.a b é"',
];
const FILES = ['a', 'b', 'c'];
/** Above the 128 MiB from which Idunn treats a folder as large. */
const GROW = 'dd if=/dev/zero of=film bs=1M count=135';
/** Idunn waits longer after each further crash. */
const CRASHES_LIMIT = 2;
const EVENTS = [
  ...(['crash', 'crash', 'crash', 'release', 'release', 'release', 'harmful-release'] as const),
  ...(['edit-env', 'edit-settings', 'set-password', 'restart', 'down-up', 'backup', 'restore'] as const),
];

export const containersOf = ({ services }: Project): readonly (ContainerName & Pick<Service, 'places'>)[] =>
  services.flatMap(({ name, replicas, places }) =>
    Array.from({ length: replicas }, (_, replica) => ({ service: name, replica, places })),
  );

class Author {
  readonly #dice: Dice;
  readonly #project: Project;
  #texts = 0;
  #backups = 0;
  readonly #crashed = new Set<string>();

  constructor(dice: Dice, project: Project) {
    this.#dice = dice;
    this.#project = project;
  }

  beginning(): readonly Step[] {
    const large = this.#dice.hits(0.12) ? this.#websiteMount() : null;
    const fill = (place: Place, service: string): string =>
      `for f in ${FILES.join(' ')}; do echo $t > $f; done${place === large && service === 'web' ? `; ${GROW}` : ''}`;
    return [{ kind: 'first-up' }, this.#writeEverywhere(fill), ...this.event('backup')];
  }

  /** Most events are followed by writes. */
  event(kind = this.#dice.pick(EVENTS)): readonly Step[] {
    const steps = this.#stepsOf(kind);
    if (kind !== 'backup' && this.#dice.hits(0.3)) return steps;
    // A save in place is what changes a backup that shares its files with the live data.
    const inPlace = kind === 'backup' ? 'echo $t >> a; ' : '';
    return [...steps, this.#writeEverywhere(() => `${inPlace}f=${this.#dice.pick(FILES)}; ${this.#dice.pick(WRITES)}`)];
  }

  #stepsOf(kind: (typeof EVENTS)[number]): readonly Step[] {
    const { service, replica } = this.#dice.pick(containersOf(this.#project));
    // Idunn rolls a new version back after a container's third exit, and the restart of Docker is one.
    const container = `${service} ${replica}`;
    if (kind === 'crash' && this.#crashed.size < CRASHES_LIMIT && !this.#crashed.has(container)) {
      this.#crashed.add(container);
      return [{ kind, service, replica }];
    }
    if (kind === 'crash' || kind === 'release') return [{ kind: 'release', service }];
    if (kind === 'restore') return [{ kind, backup: this.#dice.between(0, this.#backups - 1) }];
    if (kind === 'backup') this.#backups += 1;
    if (kind !== 'harmful-release') return [{ kind }];
    const deletes = `${this.#websiteMount().path}/invoices`;
    const script = `mkdir -p ${deletes}; for n in $(seq 20); do echo $n > ${deletes}/$n.pdf; done`;
    return [
      { kind: 'write', scripts: [{ service: 'web', replica: 0, script }] },
      { kind, deletes },
    ];
  }

  #websiteMount(): Place {
    return this.#dice.pick(this.#project.services[0].places.filter(({ storage }) => storage !== 'own'));
  }

  #writeEverywhere(lineFor: (place: Place, service: string) => string): Step {
    const scripts = containersOf(this.#project).map(({ service, replica, places }) => {
      const lines = places.map((place) => {
        // Idunn may keep more of a container's own files than Compose does, so those are never changed.
        const line = place.storage === 'own' ? 'echo $t > $t.jpg' : lineFor(place, service);
        return `mkdir -p ${place.path}; cd ${place.path}; t=text${++this.#texts}; ${line}`;
      });
      return { service, replica, script: lines.join('\n') };
    });
    return { kind: 'write', scripts };
  }
}

export function lifeOf(seed: number): Life {
  const dice = diceOf(seed);
  const project = projectOf(dice);
  const author = new Author(dice, project);
  const events = (): readonly Step[] => Array.from({ length: dice.between(1, 2) }, () => author.event()).flat();
  const acts = [[...author.beginning(), ...events()], events(), [...events(), ...author.event('restore')]];
  return { seed, project, acts };
}
