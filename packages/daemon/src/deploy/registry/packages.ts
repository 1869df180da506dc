import { dockerConfigOf } from '@idunn/config';
import { localPackages, type PackageSource } from '@idunn/release';
import type { DaemonContext } from '../../core/context.ts';

/** Loads the registry driver on first use. Rereads its settings and logins for each transfer. */
export function packagesOn({ machine: { account, clock, timers }, fleet, directories }: DaemonContext): PackageSource {
  const dockerConfig = dockerConfigOf(account);
  return localPackages({ fleet: () => fleet.last.fleet, directories, clock }, async (repository, access, signal) => {
    const { openRegistry } = await import('@idunn/drivers/registry');
    return openRegistry(
      { repository, access, signal, dockerConfig, settings: fleet.last.fleet.registry ?? {} },
      timers,
    );
  });
}
