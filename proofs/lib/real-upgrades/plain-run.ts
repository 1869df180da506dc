// Confirms the cases under plain Compose, so that what counts as broken or sound owes nothing to Idunn.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { docker, hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { type App, type Site, use } from './app.ts';
import type { BrokenUpgrade } from './broken-upgrade.ts';
import { failsInBrowser } from './browser.ts';
import { brokenRelease, publish, type Release, soundRelease } from './release.ts';
import type { Group } from './selection.ts';
import { Visitor } from './visitor.ts';

const run = promisify(execFile);
const LOG_LINES = 15;

class PlainApp implements Site {
  readonly url: string;
  readonly #name: string;
  readonly #directory: string;

  constructor(app: App, directory: string) {
    this.url = `http://127.0.0.1:${app.port}`;
    this.#name = `plain-${app.name}`;
    this.#directory = directory;
  }

  visitor = (): Visitor => new Visitor(this.url);

  exec = (service: string, ...words: readonly string[]): Promise<string> =>
    this.compose('exec', '--no-TTY', service, ...words);

  compose = (...words: readonly string[]): Promise<string> =>
    docker('compose', '--project-name', this.#name, '--project-directory', join(this.#directory, 'files'), ...words);

  logs = (): Promise<string> => this.compose('--ansi=never', 'logs', `--tail=${LOG_LINES}`);

  /** Rejects unless every container starts, and passes its health check. */
  async up({ images, files }: Release): Promise<void> {
    await publish(images);
    for (const [path, text] of Object.entries(files)) {
      const file = join(this.#directory, 'files', path);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, text);
    }
    await this.compose('up', '--detach', '--wait', '--remove-orphans');
  }

  /** Stops the app, and copies its volumes. The function that it returns does the same the other way. */
  async save(): Promise<() => Promise<void>> {
    await this.compose('down');
    const names = await docker('volume', 'ls', '--quiet', `--filter=label=com.docker.compose.project=${this.#name}`);
    const places = (await docker('volume', 'inspect', '--format={{.Mountpoint}}', ...names.split('\n'))).split('\n');
    const copyOf = (place: string): string => join(this.#directory, `volume-${places.indexOf(place)}`);
    for (const place of places) await run('cp', ['-a', place, copyOf(place)]);
    return async () => {
      await this.compose('down', '--remove-orphans', '--timeout=0');
      for (const place of places) {
        await rm(place, { recursive: true });
        await run('cp', ['-a', copyOf(place), place]);
      }
    };
  }
}

/** Returns the cases that start, pass their health check and are broken, while the version before them is not. */
export async function confirmBroken(
  scope: Scope,
  { app, version, upgrades }: Group,
  note: (text: string) => void,
): Promise<BrokenUpgrade[]> {
  const plain = new PlainApp(app, await mkdtemp(hostFile('plain-')));
  scope.after(async () => {
    if (!scope.passed) note(await plain.logs());
    await plain.compose('down', '--volumes', '--remove-orphans', '--timeout=0');
  });
  await plain.up(soundRelease(app, version));
  await app.seed(plain);
  await use(app, plain);
  assert.ok(!(await failsInBrowser(plain, app.browserCheck)), `the browser’s check fails on ${app.name} ${version}`);
  const restore = await plain.save();
  const confirmed: BrokenUpgrade[] = [];
  for (const upgrade of upgrades) {
    try {
      await restore();
      await plain.up(soundRelease(app, version));
      assert.ok(!(await upgrade.isBroken(plain)), 'it calls the sound version broken');
      await plain.up(brokenRelease(upgrade));
      assert.ok(await upgrade.isBroken(plain), 'it is not broken');
      confirmed.push(upgrade);
      note(`${upgrade.name}: starts under plain Compose, is healthy, and is broken`);
    } catch (error) {
      note(`${upgrade.name}: NOT CONFIRMED: ${String(error)}\n${await plain.logs()}`);
    }
  }
  return confirmed;
}
