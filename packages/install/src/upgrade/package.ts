import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Answer, answered, type FleetCheck } from '@idunn/client';
import { installationAt } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { matchesChecksum } from '../archive/checksum.ts';
import type { InstallContext } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { checkFloor } from './check.ts';
import { runCommand } from './run-command.ts';

/** The limit is long because npm builds all of Idunn when it is given a git address. */
const INSTALL_LIMIT_MS = 1_800_000;

/** A file of this machine, or an address from which npm fetches the package. */
export type NewPackage = { readonly file: string } | { readonly address: string };

/** npm 12 fetches a git address or a URL only with these. Older versions ignore them. */
export const NPM_INSTALL: readonly string[] = [
  'install',
  '--global',
  '--allow-git=root',
  '--allow-remote=root',
  '--no-audit',
  '--no-fund',
];

/** A file must match the checksum file beside it, if there is one. */
export async function packageAt(spec: string, directory: string): Promise<Answer<NewPackage>> {
  const file = resolve(directory, spec);
  if (existsSync(file) && /\.(?:tgz|tar\.gz)$/.test(spec)) {
    if (await matchesChecksum(file)) return answered({ file });
    return decline('package-unusable', `${spec} does not match ${spec}.sha256.`, { remedy: 'Copy both files again.' });
  }
  // npm would treat a missing path as a GitHub repository, and try to fetch it.
  const isPath = /^[^:]*(?:\.tgz|\.tar\.gz)$|^[^:@]*\/|^\./.test(spec);
  return isPath ? unusable(spec, 'is no package file') : answered({ address: spec });
}

/**
 * Puts a package into a temporary directory, and runs its command with these arguments. Each version handles the
 * upgrade to itself. Returns the exit code.
 */
export async function runPackage(
  context: InstallContext,
  { spec, versions }: { readonly spec: string; readonly versions: string },
  words: readonly string[],
): Promise<Answer<number>> {
  const from = await packageAt(spec, context.environment.directory);
  if (!from.ok) return from;
  const prefix = join(versions, `.package-${process.pid}`);
  try {
    const unpacked = await ('file' in from.value ? unpack(from.value.file, prefix) : fetchWithNpm(spec, prefix));
    if (!unpacked.ok) return unpacked;
    const root = unpacked.value;
    const [version, command] = [installationAt({ kind: 'package', root }), join(root, 'bin/idunn')];
    if (version?.kind !== 'package') return unusable(spec, `is no built package of Idunn for linux-${process.arch}`);
    // The region's floor is checked here, because a version below it may not know of floors. A version that cannot read
    // the fleet passes, and reports that itself.
    const allowed = await checkFloor(context, version, async () => {
      const ran = await runCommand(command, ['--fleet', context.located.directory, '__check-fleet', '--json']);
      return ran.ok ? (JSON.parse(ran.out) as FleetCheck) : { regionFormat: Number.POSITIVE_INFINITY };
    });
    if (!allowed.ok) return allowed;
    const child = spawn(command, words, { stdio: 'inherit' });
    const [code] = (await once(child, 'exit')) as [number | null];
    return answered(code ?? 1);
  } finally {
    await removeTree(prefix);
  }
}

/** An archive and a file of `npm pack` both hold all that Idunn runs, so neither needs npm. Returns the root. */
async function unpack(file: string, into: string): Promise<Answer<string>> {
  await mkdir(into, { recursive: true });
  const tar = await runCommand('tar', ['-xzf', file, '--no-same-owner', '--no-same-permissions', '-C', into]);
  return tar.ok ? answered(join(into, 'package')) : unusable(file, 'could not be unpacked', tar.lastOutput);
}

async function fetchWithNpm(address: string, prefix: string): Promise<Answer<string>> {
  const words = [...NPM_INSTALL, '--loglevel=error', '--no-update-notifier', '--prefix', prefix, '--', address];
  const npm = await runCommand('npm', words, INSTALL_LIMIT_MS);
  if (npm.ok) return answered(join(prefix, 'lib/node_modules/idunn'));
  if (npm.lastOutput.includes('spawn npm ENOENT')) return unusable(address, 'needs npm, which this machine lacks');
  return unusable(address, 'could not be installed by npm', npm.lastOutput);
}

const unusable = (spec: string, because: string, lastOutput: string[] = []): Answer<never> =>
  decline('package-unusable', `${spec} ${because}.`, lastOutput.length === 0 ? {} : { detail: { lastOutput } });
