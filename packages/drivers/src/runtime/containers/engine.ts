import { statSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { type Call, call, findJson, readFrames, readJson, textOf } from './http.ts';
import {
  type Container,
  type ContainerImage,
  type ContainerSpec,
  changesSchema,
  containerSchema,
  type EngineSecurity,
  imageListSchema,
  imageSchema,
  listSchema,
  securitySchema,
  stacksApparmor,
  storeSchema,
} from './model.ts';

/** A client of Podman's or Docker's Unix socket. It keeps no connection open. Methods take a container's name or id. */
export class ContainerEngine {
  readonly #socket: () => string;
  /** Cached by socket, because Podman is slow to answer `/info` and a restart should not wait for it. */
  readonly #security = new Map<string, EngineSecurity>();
  readonly #stores = new Map<string, string | null>();

  /** If `socket` is a function, it is asked for the path at each call. */
  constructor(socket: string | (() => string)) {
    this.#socket = typeof socket === 'string' ? () => socket : socket;
  }

  get socket(): string {
    return this.#socket();
  }

  /** The engine's name and version. */
  describe(): Promise<Outcome<string>> {
    return call(this.socket, { method: 'GET', path: '/_ping' }, async (answer) => {
      const { 'libpod-api-version': podman, server = 'unknown' } = answer.resume().headers;
      return podman === undefined ? String(server).replace('/', ' ') : `Podman ${String(podman)}`;
    });
  }

  security(): Promise<Outcome<EngineSecurity>> {
    return readJson(this, { method: 'GET', path: '/info' }, securitySchema);
  }

  async knownSecurity(): Promise<Outcome<EngineSecurity>> {
    const { socket } = this;
    const cached = this.#security.get(socket);
    const security = cached === undefined ? await this.security() : ok(cached);
    // An answer with `userns-remap` is not cached. Docker may restart without that option, and the stale answer would
    // then let an image run as the machine's root (I11).
    if (security.ok && security.value.remap === null) this.#security.set(socket, security.value);
    return security;
  }

  forgetSecurity(): void {
    this.#security.clear();
  }

  /** The directory in which the container engine keeps its images, or `null` if it does not say. */
  async storeDirectory(): Promise<string | null> {
    // The cache key includes the socket's change time: moving the directory takes a restart, which recreates the
    // socket.
    const cacheKey = `${this.socket} ${statSync(this.socket, { throwIfNoEntry: false })?.ctimeMs}`;
    const info = this.#stores.has(cacheKey)
      ? null
      : await readJson(this, { method: 'GET', path: '/info' }, storeSchema);
    if (info?.ok) this.#stores.set(cacheKey, info.value.DockerRootDir);
    return this.#stores.get(cacheKey) ?? null;
  }

  /** `UID:GID` inside a container for a user of this machine. A rootless engine's own user is root there. */
  async userOf({ uid, gid }: { readonly uid: number; readonly gid: number }): Promise<Outcome<string>> {
    if (statSync(this.socket, { throwIfNoEntry: false })?.uid !== uid) return ok(`${uid}:${gid}`);
    // Owning the socket does not prove a rootless engine: root may have handed its socket to the user.
    const security = await this.security();
    return security.ok ? ok(security.value.isRootless ? '0:0' : `${uid}:${gid}`) : security;
  }

  /** Finds an image by `NAME@sha256:…` or by its id. The value is `null` if the container engine does not have it. */
  image(reference: string): Promise<Outcome<ContainerImage | null>> {
    return findJson(this, { method: 'GET', path: `/images/${reference}/json` }, imageSchema);
  }

  /** Like `image`, but pulls a missing image that is named by `NAME@sha256:…`. `login` gives `USER:PASSWORD`. */
  async ensureImage(
    reference: string,
    signal: AbortSignal,
    login?: () => Promise<Outcome<string | null>>,
  ): Promise<Outcome<ContainerImage>> {
    const existing = await this.image(reference);
    if (!existing.ok) return existing;
    if (existing.value !== null) return ok(existing.value);
    if (!reference.includes('@')) return unavailable(reference, 'the engine does not have it');
    const query = { fromImage: reference };
    const pair = (await login?.()) ?? ok(null);
    if (!pair.ok) return pair;
    const headers = pair.value === null ? {} : { 'x-registry-auth': authHeader(pair.value) };
    return this.#fetch(reference, { method: 'POST', path: '/images/create', query, headers, signal });
  }

  /** Pulls a fully qualified name, even if the image is present. Returns the reason for a failure, or `null`. */
  async pull(fromImage: string, signal: AbortSignal, login: string | null = null): Promise<string | null> {
    const headers = login === null ? {} : { 'x-registry-auth': authHeader(login) };
    const request: Call = { method: 'POST', path: '/images/create', query: { fromImage }, headers, signal };
    const response = await call(this.socket, request, textOf);
    return response.ok ? (errorIn(response.value) ?? null) : response.refusal.reason;
  }

  /** Returns the image of this name. A missing image is imported from a tar stream of its files. */
  async ensureImported(name: string, files: () => Readable): Promise<Outcome<ContainerImage>> {
    const existing = await this.image(name);
    if (!existing.ok) return existing;
    if (existing.value !== null) return ok(existing.value);
    const query = { fromSrc: '-', repo: name };
    return this.#fetch(name, { method: 'POST', path: '/images/create', query, body: files() });
  }

  /** The ids of the images with a label, `NAME=VALUE`, that have no name and that no other image is built on. */
  async unnamedImages(label: string): Promise<Outcome<readonly string[]>> {
    const query = { filters: JSON.stringify({ label: [label], dangling: ['true'] }) };
    const listed = await readJson(this, { method: 'GET', path: '/images/json', query }, imageListSchema);
    return listed.ok ? ok(listed.value.map(({ Id }) => Id)) : listed;
  }

  /** Gets a tar stream from a path of the API, and passes it to `read`. */
  download(path: string, signal: AbortSignal, read: (tar: Readable) => Promise<void>): Promise<Outcome<void>> {
    return call(this.socket, { method: 'GET', path, signal }, read);
  }

  /** Loads an image archive that holds an image of this name. */
  load(archive: Readable, name: string, signal: AbortSignal): Promise<Outcome<ContainerImage>> {
    return this.#fetch(name, { method: 'POST', path: '/images/load', body: archive, signal });
  }

  /** Removes a name of an image. The image itself is deleted when it loses its last name. */
  removeImage(name: string): Promise<Outcome<unknown>> {
    return call(this.socket, { method: 'DELETE', path: `/images/${name}`, allow: [404] }, textOf);
  }

  /** Creates the container without starting it, and returns its id. */
  async create(name: string, spec: ContainerSpec): Promise<Outcome<string>> {
    const path = misreadPath(spec);
    if (path !== undefined) return refused(refusal('container-path-unusable', `A container cannot be given ${path}.`));
    const security = await this.knownSecurity();
    if (!security.ok) return security;
    const { NetworkMode, UsernsMode } = spec.HostConfig;
    if (security.value.remap !== null && NetworkMode === 'host' && UsernsMode !== 'host') {
      const reason = 'Under Docker’s userns-remap, a container cannot share the machine’s network.';
      const remedy = 'Write network = "bridge" under [workload] in the binding. If the app listens, name service.port.';
      return refused(refusal('container-engine-refused', reason, { remedy }));
    }
    // Where AppArmor conflicts with `no-new-privileges`, AppArmor is turned off. `no-new-privileges` matters more,
    // because an image may have setuid programs.
    const hasApparmorConflict =
      stacksApparmor(security.value) && spec.HostConfig.SecurityOpt.includes('no-new-privileges');
    const SecurityOpt = [...spec.HostConfig.SecurityOpt, ...(hasApparmorConflict ? ['apparmor=unconfined'] : [])];
    const body = { ...spec, HostConfig: { ...spec.HostConfig, SecurityOpt, Tmpfs: ownedTmpfs(spec, security.value) } };
    const request: Call = { method: 'POST', path: '/containers/create', query: { name }, body };
    const created = await readJson(this, request, z.object({ Id: z.string() }));
    return created.ok ? ok(created.value.Id) : created;
  }

  start(container: string): Promise<Outcome<unknown>> {
    return call(this.socket, { method: 'POST', path: `/containers/${container}/start`, allow: [304] }, textOf);
  }

  /** Returns `null` if the container does not exist. */
  inspect(container: string): Promise<Outcome<Container | null>> {
    return findJson(this, { method: 'GET', path: `/containers/${container}/json` }, containerSchema);
  }

  /** Lists the containers, running or not, that have all the labels. */
  list(labels: Readonly<Record<string, string>>): Promise<Outcome<z.infer<typeof listSchema>>> {
    const filters = JSON.stringify({ label: Object.entries(labels).map(([name, value]) => `${name}=${value}`) });
    return readJson(this, { method: 'GET', path: '/containers/json', query: { all: 'true', filters } }, listSchema);
  }

  /** Waits for a started container to exit, and returns its exit code. */
  async wait(container: string, signal: AbortSignal): Promise<Outcome<number>> {
    const request: Call = { method: 'POST', path: `/containers/${container}/wait`, signal };
    const ended = await readJson(this, request, z.object({ StatusCode: z.int() }));
    return ended.ok ? ok(ended.value.StatusCode) : ended;
  }

  /**
   * Streams all output of a container; call it before the start. It bypasses the engine's log, where Podman loses lines
   * under load. `read` resolves when the stream closes.
   */
  attach(
    container: string,
    take: (bytes: Buffer) => void,
    signal: AbortSignal,
  ): Promise<Outcome<{ readonly read: Promise<void> }>> {
    const query = { stream: 'true', stdout: 'true', stderr: 'true' };
    const request: Call = { method: 'POST', path: `/containers/${container}/attach`, query, signal };
    return call(this.socket, request, async (answer) => ({ read: readFrames(answer, take).catch(() => undefined) }));
  }

  /** The paths at which a container differs from its image. */
  changes(container: string): Promise<Outcome<z.infer<typeof changesSchema>>> {
    return readJson(this, { method: 'GET', path: `/containers/${container}/changes` }, changesSchema);
  }

  /** Gives `read` the tar stream of a path in a container, unless nothing is there. */
  archive(container: string, path: string, signal: AbortSignal, read: (tar: Readable) => Promise<unknown>) {
    const request: Call = {
      method: 'GET',
      path: `/containers/${container}/archive`,
      query: { path },
      allow: [404],
      signal,
    };
    return call(this.socket, request, (answer) => (answer.statusCode === 404 ? textOf(answer) : read(answer)));
  }

  /** Kills the container, and gives it another name once it has ended. */
  async endAs(container: string, name: string): Promise<Outcome<unknown>> {
    const path = `/containers/${container}`;
    await call(this.socket, { method: 'POST', path: `${path}/kill` }, textOf);
    const ended = await call(this.socket, { method: 'POST', path: `${path}/wait` }, textOf);
    return ended.ok ? call(this.socket, { method: 'POST', path: `${path}/rename`, query: { name } }, textOf) : ended;
  }

  /** Kills the container and removes it with its volumes. Safe to repeat. */
  async remove(container: string): Promise<Outcome<unknown>> {
    const path = `/containers/${container}`;
    // Podman's forced removal alone would first wait ten seconds for SIGTERM to work.
    await call(this.socket, { method: 'POST', path: `${path}/kill` }, textOf);
    return call(this.socket, { method: 'DELETE', path, query: { force: 'true', v: 'true' }, allow: [404] }, textOf);
  }

  /** A pull or load can fail in the middle of a successful HTTP response, so check that the image exists afterwards. */
  async #fetch(reference: string, request: Call): Promise<Outcome<ContainerImage>> {
    const response = await call(this.socket, request, textOf);
    const image = await this.image(reference);
    if (!image.ok) return image;
    if (image.value !== null) return ok(image.value);
    if (!response.ok) return unavailable(reference, response.refusal.reason);
    return unavailable(reference, errorIn(response.value) ?? 'the engine did not get it');
  }
}

/** Encodes a registry login. Docker and Podman both need URL-safe base64, with its padding. */
export function authHeader(pair: string): string {
  const [username, ...rest] = pair.split(':');
  const json = JSON.stringify({ username, password: rest.join(':') });
  return Buffer.from(json).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
}

/**
 * Finds a path that Podman would misread (I11). Podman joins paths and options into one text and splits it again, so
 * `/a,source=/etc` would mount `/etc`.
 */
const misreadPath = ({ HostConfig: { Mounts, Tmpfs, Devices } }: ContainerSpec): string | undefined =>
  Mounts.flatMap(({ Source, Target }) => [Source, Target]).find((path) => /[,"\n]/.test(path)) ??
  [...Object.keys(Tmpfs), ...Devices.map(({ PathOnHost }) => PathOnHost)].find((path) => path.includes(':'));

/** Makes the container's user own each tmpfs. Before 1.1.8, runc gives a tmpfs the mode of the directory it covers. */
function ownedTmpfs({ User, HostConfig: { Tmpfs } }: ContainerSpec, { isPodman }: EngineSecurity) {
  const owner = isPodman ? 'U' : `uid=${Number.parseInt(User, 10) || 0}`;
  return Object.fromEntries(Object.entries(Tmpfs).map(([path, options]) => [path, `${options},${owner}`]));
}

const errorIn = (response: string): string | undefined => /"error":"((?:[^"\\]|\\.)*)"/.exec(response)?.[1];

const unavailable = (reference: string, because: string): Outcome<never> =>
  refused(refusal('image-unavailable', `The image ${reference} cannot be had: ${because}`));
