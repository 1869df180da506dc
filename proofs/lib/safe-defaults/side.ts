// What both copies of a project have in common: their files, their storage on the host, and what containers do.
import { mkdir, readlink, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import type { Reception, View } from './compare.ts';
import { type Container, runningContainers, viewOf } from './containers.ts';
import { externalNameOf, filesOf, hostPathOf, portOf, type Site, type Version } from './files.ts';
import type { ContainerName } from './life.ts';
import { type Project, sourcesOf } from './project.ts';
import { answersLocally, receptionAt } from './stranger.ts';

const DOWN_LIMIT_MS = 120_000;

export class Side {
  readonly project: Project;
  readonly site: Site;
  /** As of the last `settle`. */
  containers: readonly Container[] = [];
  readonly #composeName: string;
  readonly #killed = new Set<number>();

  /** `composeName` is the project's name in the engine. */
  constructor(project: Project, site: Site, composeName: string) {
    this.project = project;
    this.site = site;
    this.#composeName = composeName;
  }

  get externalVolumes(): readonly string[] {
    return sourcesOf(this.project, 'external').map((source) => externalNameOf(this.site, source));
  }

  get hostPaths(): readonly string[] {
    return sourcesOf(this.project, 'host', 'bound-volume').map((source) => hostPathOf(this.site, source));
  }

  async createStorage(): Promise<void> {
    for (const path of this.hostPaths) await mkdir(path, { recursive: true });
    for (const name of this.externalVolumes) await docker('volume', 'create', name);
  }

  /** Saves in place, so that a container which mounts a file sees the change. */
  async writeFiles(version: Version): Promise<void> {
    for (const [path, file] of Object.entries(filesOf(this.project, version, this.site))) {
      const absolute = join(this.site.directory, path);
      await mkdir(dirname(absolute), { recursive: true });
      if ('text' in file) await writeFile(absolute, file.text);
      else await readlink(absolute).catch(() => symlink(file.link, absolute));
    }
  }

  async run(name: ContainerName, script: string): Promise<void> {
    await docker('exec', this.#container(name).id, 'sh', '-c', `${script}\ntrue`);
  }

  crash(name: ContainerName): void {
    const { pid } = this.#container(name);
    this.#killed.add(pid);
    process.kill(pid, 'SIGKILL');
  }

  /** Waits until every container runs and every port answers, and returns what they see. `null` if that never comes. */
  async settle(isIdle: () => Promise<boolean> = async () => true): Promise<View | null> {
    const look = async (): Promise<View | null> => ((await isIdle()) ? this.#look().catch(() => null) : null);
    return until(look, Boolean, { limitMs: DOWN_LIMIT_MS, againMs: 250 }).catch(() => null);
  }

  async #look(): Promise<View | null> {
    const containers = await runningContainers(this.project, this.#composeName);
    if (containers === null || containers.some(({ pid }) => this.#killed.has(pid))) return null;
    const ports: Record<string, Reception> = {};
    for (const service of this.project.services.filter(({ address }) => address !== null)) {
      const [port, isHttp] = [portOf(this.site, service), service.name === 'web'];
      if (!(await answersLocally(port, isHttp))) return null;
      ports[service.name] = await receptionAt(port, isHttp);
    }
    const view = { containers: await Promise.all(containers.map(viewOf)), ports };
    this.containers = containers;
    this.#killed.clear();
    return view;
  }

  #container({ service, replica }: ContainerName): Container {
    const found = this.containers.find((one) => one.service === service && one.replica === replica);
    if (found === undefined) throw new Error(`${this.site.name} has no container ${service} ${replica}.`);
    return found;
  }
}
