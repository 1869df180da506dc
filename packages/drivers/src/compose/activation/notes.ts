// What Idunn knows about the activations of projects beyond what the container engine shows.
import { join } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { FIRST_WEBSITE, type HealthContract } from '@idunn/config';
import { type Digest, parseJsonOrNull, Turns } from '@idunn/kernel';
import { placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { activationFiles, filesNamed, keptNames } from '../../runtime/activations/activation-directory.ts';
import { isFirstWebsite, type ServiceOutline } from '../run/outline.ts';

/**
 * From `starting` to `stopping`, the activation owns the target's containers. `failed` and `stopping` still count as
 * alive, so that Idunn's engine stops the activation. A `leaving` activation owns only its websites' containers, while
 * its successor has the lease and the other containers. After `ended`, containers that still run belong to no
 * activation. A further replica owns only its own containers, and is never `gated` or `leaving`.
 */
export type ProjectPhase = 'minted' | 'gated' | 'starting' | 'running' | 'failed' | 'stopping' | 'leaving' | 'ended';

export interface NotedAddress {
  readonly host: string;
  readonly port: number;
}

/** What a start has brought up. */
export interface RunningProject {
  readonly services: readonly ServiceOutline[];
  readonly containers: readonly { readonly id: string; readonly service: string }[];
  readonly website: NotedAddress | null;
  /** The further websites, by name. One is missing if its container never ran during the start. */
  readonly websites?: Readonly<Record<string, NotedAddress>>;
  /** The further websites that had not passed their probe when the start ended. */
  readonly unproven?: readonly string[];
  /** The websites whose containers can answer a client's own address. */
  readonly reachingClients?: readonly string[];
  /** The address of each service that publishes a port. */
  readonly hosts: Readonly<Record<string, string>>;
  /** Failures that did not stop the start. */
  readonly warnings?: readonly string[];
}

interface FoundWebsite {
  readonly website: { readonly name?: string };
  readonly address: (NotedAddress & { readonly reachesClients?: boolean }) | null;
  readonly isUp: boolean;
}

/** The addresses that a start has found. */
export function notedAddresses(
  websites: readonly FoundWebsite[],
): Pick<RunningProject, 'website' | 'websites' | 'unproven' | 'reachingClients'> {
  const found = websites.flatMap(({ website: { name }, address }) =>
    address === null ? [] : [[name, { host: address.host, port: address.port }] as const],
  );
  const further = found.filter(([name]) => name !== undefined);
  const unproven = websites.flatMap(({ website: { name }, isUp }) => (isUp ? [] : (name ?? [])));
  const reachingClients = websites.flatMap(({ website: { name = FIRST_WEBSITE }, address }) =>
    address?.reachesClients ? [name] : [],
  );
  return {
    website: found.find(([name]) => name === undefined)?.[1] ?? null,
    ...(further.length > 0 && { websites: Object.fromEntries(further) }),
    ...(unproven.length > 0 && { unproven }),
    ...(reachingClients.length > 0 && { reachingClients }),
  };
}

export interface ContainerEnd {
  readonly exitCode: number | null;
  readonly wasOutOfMemory: boolean;
}

/** What Idunn stores about one activation of a project. It holds no secret. */
export interface ActivationNote extends Pick<LaunchRequest, 'target' | 'release' | 'launch'> {
  readonly schema: 'idunn.project-activation/v1';
  readonly activation: string;
  readonly state: NonNullable<LaunchRequest['state']>;
  readonly health: HealthContract;
  /** The digest of the release's list of images. */
  readonly executable: Digest;
  readonly bootId: string;
  readonly phase: ProjectPhase;
  /** The number of a further replica. */
  readonly replica?: number;
  /** Set once the activation has been given a share of the requests, before its grant. */
  readonly canary?: { readonly running?: RunningProject; readonly failure?: string };
  readonly runsOneOffs?: boolean;
  readonly isBehindData?: boolean;
  readonly retriesRepairs?: boolean;
  readonly epoch?: number;
  readonly running?: RunningProject;
  /** Why the start failed. */
  readonly failure?: string;
  /** The exit of the container that made the activation fail or end. */
  readonly end?: ContainerEnd;
}

/** Whether the activation owns the containers that the replicas share. */
export const ownsContainers = ({ phase, replica }: ActivationNote): boolean =>
  replica === undefined && !['minted', 'gated', 'leaving', 'ended'].includes(phase);
export const isAlive = ({ phase }: ActivationNote): boolean => phase !== 'minted' && phase !== 'ended';

/** The id of the container behind the activation's route, or `undefined` before a start has brought it up. */
export function websiteContainerOf(note: ActivationNote | null | undefined): string | undefined {
  const website = note?.running?.services.find(isFirstWebsite);
  return note?.running?.containers.find(({ service }) => service === website?.name)?.id;
}

/** The ids of the containers of all the activation's websites. */
export function websiteContainersOf({ running }: ActivationNote): readonly string[] {
  const isWebsite = (name: string) => running?.services.some((one) => one.name === name && one.isWebsite) === true;
  return running?.containers.flatMap(({ id, service }) => (isWebsite(service) ? id : [])) ?? [];
}

const FILE = 'project.json';

const noteIn = (directory: string): ActivationNote | null =>
  parseJsonOrNull(readOwnIfThere(join(directory, FILE)) ?? '') as ActivationNote | null;

export const storedNote = (runtime: string, activation: string): ActivationNote | null =>
  noteIn(activationFiles(runtime, activation).own);

export const storedNotes = async (runtime: string): Promise<readonly ActivationNote[]> =>
  (await keptNames(runtime)).flatMap((name) => noteIn(filesNamed(runtime, name).own) ?? []);

/**
 * Stores each note in its activation's runtime directory. A reboot ends the containers, and usually deletes the notes.
 */
export class ActivationNotes {
  readonly #runtime: string;
  readonly #known = new Map<string, ActivationNote>();
  readonly #turns = new Turns();
  readonly #listeners: ((note: ActivationNote) => void)[] = [];

  constructor(runtime: string) {
    this.#runtime = runtime;
  }

  async load(bootId: string): Promise<void> {
    for (const note of await storedNotes(this.#runtime)) {
      // A runtime directory on a disk survives a reboot, so a note from an earlier boot counts as ended.
      this.#known.set(note.activation, note.bootId !== bootId && isAlive(note) ? { ...note, phase: 'ended' } : note);
    }
  }

  of(activation: string): ActivationNote | null {
    return this.#known.get(activation) ?? null;
  }

  all(): readonly ActivationNote[] {
    return [...this.#known.values()];
  }

  onChange(listener: (note: ActivationNote) => void): void {
    this.#listeners.push(listener);
  }

  create(note: ActivationNote): Promise<void> {
    return this.#turns.take(note.activation, () => this.#store(this.of(note.activation) ?? note));
  }

  /** Changes the note only while it is in one of these phases. */
  change(activation: string, from: readonly ProjectPhase[], more: Partial<ActivationNote>): Promise<void> {
    return this.#turns.take(activation, async () => {
      const note = this.of(activation);
      if (note !== null && from.includes(note.phase)) await this.#store({ ...note, ...more });
    });
  }

  forget(activation: string): Promise<void> {
    return this.#turns.take(activation, async () => {
      await unlinkIfThere(this.#file(activation));
      this.#known.delete(activation);
    });
  }

  async #store(note: ActivationNote): Promise<void> {
    await placePrivate(this.#file(note.activation), JSON.stringify(note));
    this.#known.set(note.activation, note);
    for (const listener of this.#listeners) listener(note);
  }

  #file(activation: string): string {
    return join(activationFiles(this.#runtime, activation).own, FILE);
  }
}
