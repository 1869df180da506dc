import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type Answer, answered, type FleetCheck } from '@idunn/client';
import { installationAt } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import type { InstallContext } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { checkFloor } from './check.ts';
import { runCommand } from './run-command.ts';

/** Given a git address, npm builds all of Idunn. */
const INSTALL_LIMIT_MS = 1_800_000;

/** A file of this machine, or an address from which npm fetches the package. */
export type NewPackage = { readonly file: string } | { readonly address: string };

export function packageAt(spec: string, directory: string): Answer<NewPackage> {
  const file = resolve(directory, spec);
  if (existsSync(file) && /\.(?:tgz|tar\.gz)$/.test(spec)) return answered({ file });
  // npm would treat a missing path as a GitHub repository, and try to fetch it.
  const isPath = /^[^:]*(?:\.tgz|\.tar\.gz)$|^[^:@]*\/|^\./.test(spec);
  return isPath ? decline('package-unusable', `${spec} is no package file.`) : answered({ address: spec });
}

/**
 * Installs a package with npm into a temporary prefix, and runs its command with these arguments. Each version handles
 * the upgrade to itself. Returns the exit code.
 */
export async function runPackage(
  context: InstallContext,
  { spec, versions }: { readonly spec: string; readonly versions: string },
  words: readonly string[],
): Promise<Answer<number>> {
  const unusable = (because: string, lastOutput: string[] = []): Answer<never> => {
    const more = lastOutput.length === 0 ? {} : { detail: { lastOutput } };
    return decline('package-unusable', `${spec} ${because}.`, more);
  };
  const from = packageAt(spec, context.environment.directory);
  if (!from.ok) return from;
  const prefix = join(versions, `.package-${process.pid}`);
  try {
    const quiet = ['--no-audit', '--no-fund', '--no-update-notifier'];
    const install = [
      'install',
      '--global',
      '--prefix',
      prefix,
      ...quiet,
      '--',
      'file' in from.value ? from.value.file : spec,
    ];
    const npm = await runCommand('npm', install, INSTALL_LIMIT_MS);
    if (!npm.ok) return unusable('could not be installed by npm', npm.lastOutput);
    const root = join(prefix, 'lib/node_modules/idunn');
    const [version, command] = [installationAt({ kind: 'package', root }), join(root, 'bin/idunn')];
    if (version?.kind !== 'package') return unusable('is no built package of Idunn for this kind of machine');
    // A version below the floor may not know that there is one. If it cannot read the fleet, it says so itself.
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
