import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import { installationAt } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { decline } from '../system/decline.ts';
import { runCommand } from './run-command.ts';

/** Given a git address, npm builds all of Idunn. */
const INSTALL_LIMIT_MS = 1_800_000;

/**
 * Installs a package with npm into a temporary prefix, and runs its command with these arguments. Each version handles
 * the upgrade to itself. Returns the exit code.
 */
export async function runPackage(
  { spec, directory, versions }: { readonly spec: string; readonly directory: string; readonly versions: string },
  words: readonly string[],
): Promise<Answer<number>> {
  const unusable = (because: string, lastOutput: string[] = []): Answer<never> => {
    const more = lastOutput.length === 0 ? {} : { detail: { lastOutput } };
    return decline('package-unusable', `${spec} ${because}.`, more);
  };
  const file = resolve(directory, spec);
  const isFile = existsSync(file) && /\.(?:tgz|tar\.gz)$/.test(spec);
  // npm would treat a missing path as a GitHub repository, and try to fetch it.
  if (!isFile && /^[^:]*(?:\.tgz|\.tar\.gz)$|^[^:@]*\/|^\./.test(spec)) return unusable('is no package file');
  const prefix = join(versions, `.package-${process.pid}`);
  try {
    const quiet = ['--no-audit', '--no-fund', '--no-update-notifier'];
    const install = ['install', '--global', '--prefix', prefix, ...quiet, '--', isFile ? file : spec];
    const npm = await runCommand('npm', install, INSTALL_LIMIT_MS);
    if (!npm.ok) return unusable('could not be installed by npm', npm.lastOutput);
    const root = join(prefix, 'lib/node_modules/idunn');
    if (installationAt({ kind: 'package', root })?.kind !== 'package') {
      return unusable('is no built package of Idunn for this kind of machine');
    }
    const child = spawn(join(root, 'bin/idunn'), words, { stdio: 'inherit' });
    const [code] = (await once(child, 'exit')) as [number | null];
    return answered(code ?? 1);
  } finally {
    await removeTree(prefix);
  }
}
