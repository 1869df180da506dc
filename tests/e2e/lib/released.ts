import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Fleet } from './fleet.ts';
import type { Server } from './server.ts';

const ROOT = join(import.meta.dirname, '../../..');
/** The first release. The functions here take it unless they are given another. */
export const RELEASE = 'a3f8b42';
/** Every released commit, oldest first. */
export const RELEASES = [RELEASE, '56900372', '5ad3813b', '53424c07', '6cc5d56c', 'a39c0851'] as const;
export type Release = (typeof RELEASES)[number];

/** Why a release cannot be had; `false` when it can. */
export const lacksRelease = (release: Release): string | false =>
  spawnSync('git', ['cat-file', '-e', release], { cwd: ROOT }).status !== 0 &&
  `this clone has no commit ${release}; git fetch --unshallow brings it`;

export const NO_RELEASE = lacksRelease(RELEASE);

/** Puts the sources of the released router below a directory; answers the program by argv. */
export function releasedRouter(parent: string): readonly [string, ...string[]] {
  const directory = join(parent, 'released');
  mkdirSync(join(directory, 'node_modules/@idunn'), { recursive: true });
  const archive = join(directory, 'sources.tar');
  execFileSync('git', ['archive', '-o', archive, RELEASE, 'packages/kernel', 'packages/drivers'], { cwd: ROOT });
  execFileSync('tar', ['-xf', archive], { cwd: directory });
  symlinkSync(join(directory, 'packages/kernel'), join(directory, 'node_modules/@idunn/kernel'));
  for (const name of ['zod', 'canonicalize']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(directory, 'node_modules', name));
  }
  return [process.execPath, '--conditions=source', join(directory, 'packages/drivers/src/router/main.ts')];
}

function compile(cwd: string, ...packages: readonly string[]): void {
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc');
  execFileSync(process.execPath, [compiler, '-b', '--noCheck', ...packages], { cwd });
}

/**
 * Builds the whole release over this checkout's dependencies, once; answers its directory. Tests share it, so none may
 * compile in it later: that changes its build's name, and a fleet that was upgraded from it loses its way back.
 */
export function builtRelease(release: Release = RELEASE): string {
  const built = join(ROOT, '.released', release);
  if (existsSync(built)) return built;
  mkdirSync(join(ROOT, '.released'), { recursive: true });
  const draft = mkdtempSync(`${built}-`);
  chmodSync(draft, 0o755);
  try {
    const archive = join(draft, 'sources.tar');
    execFileSync('git', ['archive', '-o', archive, release, 'packages', 'tsconfig.base.json'], { cwd: ROOT });
    execFileSync('tar', ['-xf', archive, '--exclude=*.test.ts'], { cwd: draft });
    mkdirSync(join(draft, 'node_modules/@idunn'), { recursive: true });
    for (const name of readdirSync(join(draft, 'packages'))) {
      symlinkSync(`../../packages/${name}`, join(draft, 'node_modules/@idunn', name));
    }
    const packages = ['cli', 'daemon', 'workload', 'agent'].map((name) => `packages/${name}`);
    compile(draft, ...packages.filter((path) => existsSync(join(draft, path))));
    if (!existsSync(built)) renameSync(draft, built);
    return built;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

export const releasedCommand = (release: Release = RELEASE): string =>
  join(builtRelease(release), 'packages/cli/bin/idunn.mjs');

/** Makes the release a server's `idunn`. Call it before `idunn setup`, and build the release before any load starts. */
export function installRelease(server: Pick<Server, 'path'>, release: Release): void {
  const script = `#!/bin/sh\nexec '${join(ROOT, 'node_modules/.bin/node')}' '${releasedCommand(release)}' "$@"\n`;
  rmSync(server.path('/usr/local/lib/node_modules/idunn/dist'), { recursive: true });
  writeFileSync(server.path('/usr/local/lib/node_modules/idunn/bin/idunn'), script);
}

/** From now on the release runs the fleet. For the first, ghostlight's recipe loses a field that came later. */
export async function runByRelease(fleet: Fleet, release: Release = RELEASE): Promise<Fleet> {
  fleet.command = releasedCommand(release);
  if (release !== RELEASE) return fleet;
  await fleet.edit('deployment/idunn/recipe.toml', (recipe) => recipe.replace('reads_before_grant = true\n', ''));
  return fleet;
}

/** Commits the released SDK in place of this checkout's, which ghostlight's repository has vendored. */
export async function vendorReleasedSdk(fleet: Fleet, release: Release = RELEASE): Promise<void> {
  const vendored = join(fleet.repository, 'vendor/workload');
  rmSync(vendored, { recursive: true });
  const filter = (path: string): boolean => !/\.map$|\.d\.ts$|\.tsbuildinfo$|\/testing$/.test(path);
  cpSync(join(builtRelease(release), 'packages/workload/dist'), vendored, { recursive: true, filter });
  await fleet.commit({}, `The SDK of ${release}`);
}

/** Writes an agent's folder whose one build is the release, not bundled. */
export function writeReleasedAgent(folder: string, release: Release): void {
  const built = builtRelease(release);
  if (!existsSync(join(built, 'packages/agent/dist/main.js'))) {
    throw new Error(`${built} has no agent. Delete that directory, and the test builds it again.`);
  }
  cpSync(join(built, 'packages/agent/folder'), folder, { recursive: true });
  mkdirSync(join(folder, 'builds'));
  symlinkSync(built, join(folder, 'builds', release));
  writeFileSync(join(folder, 'builds/current'), release);
}
