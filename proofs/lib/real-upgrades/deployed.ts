// An app that Idunn runs with its default settings, in a fleet of its own.
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { questionsOf } from '@idunn/kernel';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import { addProject, type Container, composeFleet, type Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type App, type Site, use } from './app.ts';
import { filesWith, secretOnes } from './leaks.ts';
import { publish, type Release } from './release.ts';
import { Visitor } from './visitor.ts';

const LOG_LINES = '40';
const RECOVERY_LIMIT_MS = 300_000;
/** A copy of the app's data, and the list of its files. Gitea names a session's file by the value of its cookie. */
const COPY_OF_DATA = /^state\/projects\/[^/]+\/(?:copies\/[^/]+\/data\/|trial-copy\.index$)/;

export interface Deployment {
  readonly verdict: 'passed' | 'warned' | 'stopped';
  /** The consents that Idunn asked for. Such a deployment counts as stopped. */
  readonly asked: readonly string[];
  /** Idunn's findings, or else its refusal or its summary. */
  readonly text: string;
}

/** What the search for credentials has found, over all apps. */
export class Search {
  readonly leaks = new Set<string>();
  /** Files of the apps' own data that hold a session. They show that the search can find one. */
  readonly ownFiles = new Set<string>();
}

export class DeployedApp implements Site {
  url = '';
  /** The backup that the last `up` took before its switch. */
  snapshot: string | null = null;
  readonly #project: Project;
  readonly #search: Search;
  readonly #credentials = new Set<string>();
  #files: Release['files'] = {};

  private constructor(project: Project, search: Search) {
    this.#project = project;
    this.#search = search;
  }

  /** Deploys the app for the first time, fills it with data, and uses it. */
  static async start(scope: Scope, app: App, release: Release, search: Search): Promise<DeployedApp> {
    const fleet = await composeFleet(scope);
    await fleet.daemon();
    const deployed = new DeployedApp(await addProject(fleet, app.name, {}), search);
    scope.after(async () => {
      if (!scope.passed) scope.diagnostic((await fleet.idunn('logs', app.name, '--lines', LOG_LINES)).out);
    });
    await deployed.commit(release);
    await deployed.must('up', '--yes', '--allow-root');
    deployed.url = await deployed.#project.url();
    await app.seed(deployed);
    await use(app, deployed);
    return deployed;
  }

  visitor = (): Visitor => new Visitor(this.url, this.#credentials);

  exec = (service: string, ...words: readonly string[]): Promise<string> =>
    this.#project.must('exec', this.#project.name, service, '--', ...words);

  async commit({ images, files }: Release): Promise<void> {
    await publish(images);
    const deleted = Object.fromEntries(Object.keys(this.#files).map((path) => [path, null]));
    await this.#project.commit({ ...deleted, ...files });
    this.#files = files;
  }

  /** Runs a command on the app's service, and searches its output. */
  async idunn(command: string, ...flags: readonly string[]): Promise<{ code: number; output: string }> {
    const { code, out, err } = await this.#project.idunn(command, this.#project.name, ...flags);
    this.#searchIn(`the output of ${command}`, err + out);
    return { code, output: err + out };
  }

  async must(command: string, ...flags: readonly string[]): Promise<string> {
    const { code, output } = await this.idunn(command, ...flags);
    assert.equal(code, 0, `idunn ${command} ${flags.join(' ')} ended with ${code}:\n${output}`);
    return output;
  }

  /** Deploys the newest commit, and returns without waiting for the watch after the switch. */
  async up(...flags: readonly string[]): Promise<Deployment> {
    const earlier = await this.#transactions();
    const { code, output } = await this.idunn('up', '--yes', ...flags);
    const id = (await this.#transactions()).findLast((one) => !earlier.includes(one));
    if (id === undefined) {
      assert.notEqual(code, 0, `up began nothing:\n${output}`);
      return { verdict: 'stopped', asked: [], text: output };
    }
    const answer = await this.#project.fleet.client.transaction(id);
    assert.ok(answer.ok);
    this.#searchIn('a transaction’s answer', JSON.stringify(answer.value));
    const { report, result, migration } = answer.value;
    this.snapshot = migration?.backup ?? null;
    const found = report?.findings.map(({ rule, severity, text }) => `[${rule}, ${severity}] ${text}`).join(' ');
    const refusal = result?.refusal && `[${result.refusal.code}] ${result.refusal.reason}`;
    const asked = questionsOf(result?.refusal).map(({ consent }) => consent);
    if (code !== 0) return { verdict: 'stopped', asked, text: found || refusal || output };
    return { verdict: found ? 'warned' : 'passed', asked, text: found || (report?.summary ?? '') };
  }

  /** Kills all of the app's containers at once, and waits until Idunn has started the same ones again. */
  async crash(): Promise<void> {
    const { fleet, name, containers } = this.#project;
    const killed = Object.values(await containers()).filter(({ state }) => state === 'running');
    const pids = await docker('inspect', '--format={{.State.Pid}}', ...killed.map(({ id }) => id));
    for (const pid of pids.trim().split('\n')) process.kill(Number(pid), 'SIGKILL');
    const hasRecovered = async (): Promise<boolean> => {
      const running = Object.values(await containers()).filter(({ state }) => state === 'running');
      const runsAgain = ({ id, startedAt }: Container): boolean =>
        running.some((one) => one.id === id && one.startedAt !== startedAt);
      const status = await fleet.client.status(name);
      return killed.every(runsAgain) && status.ok && status.value.targets[0]?.transaction === null;
    };
    await until(hasRecovered, Boolean, { limitMs: RECOVERY_LIMIT_MS, againMs: 500 });
  }

  /** The directories of the app's volumes. */
  async volumes(): Promise<string[]> {
    const directory = join(await this.#project.stateRoot(), 'data/volumes');
    return (await readdir(directory)).map((volume) => join(directory, volume));
  }

  /** Searches the fleet's directories, and what the commands and the API tell of the service. */
  async searchEverywhere(): Promise<void> {
    const { fleet, name } = this.#project;
    for (const command of ['status', 'history']) await this.must(command);
    await this.must('logs', '--access');
    for (const answer of [await fleet.client.status(name), await fleet.client.incidents({ all: true })]) {
      this.#searchIn('an answer of the API', JSON.stringify(answer));
    }
    const data = await this.#project.stateRoot();
    for (const file of filesWith(secretOnes(this.#credentials), fleet.work)) {
      const path = relative(fleet.work, file);
      const isOwn = file.startsWith(`${data}/`) || COPY_OF_DATA.test(path);
      (isOwn ? this.#search.ownFiles : this.#search.leaks).add(`${name}: ${path}`);
    }
  }

  /** The ids that the history names, newest first. */
  async #transactions(): Promise<string[]> {
    const history = JSON.stringify(await this.#project.fleet.client.history({ subject: this.#project.name }));
    this.#searchIn('the history', history);
    return [...history.matchAll(/"transaction":"([^"]+)"/g)].map(([, id = '']) => id);
  }

  #searchIn(place: string, text: string): void {
    if (secretOnes(this.#credentials).some((value) => text.includes(value))) {
      this.#search.leaks.add(`${this.#project.name}: ${place}`);
    }
  }
}
