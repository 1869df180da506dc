import { chmod, mkdir } from 'node:fs/promises';
import { release } from 'node:os';
import { dirname, join } from 'node:path';
import type { Directories } from '@idunn/config';
import { findProgram } from '@idunn/drivers';
import { type Outcome, ok, ownUser, refusal, refused } from '@idunn/kernel';
import { PathTrust } from '@idunn/kernel/ownership';
import { createSandboxFinder } from '@idunn/system';
import { openLinuxRuntime } from '../runtime/linux.ts';
import type { AgentCheck, HostSystem, SystemEnvironment } from './port.ts';
import { userUnits } from './units.ts';

/** A socket path is limited to 107 bytes. An activation's socket path is 32 bytes longer than the runtime directory. */
const RUNTIME_LIMIT_BYTES = 107 - 32;

export function linuxSystem(environment: SystemEnvironment): HostSystem {
  const find = (name: string): string | null => findProgram(name, environment['PATH']);
  const bubblewrap = (): string | null => find('bwrap');
  const units = userUnits(environment);
  return {
    ...units,
    platform: 'linux',
    describe: () => `Linux ${release()}`,
    socketPath: (runtime, name) => join(runtime, `${name}.sock`),
    presencePath: (runtime) => join(runtime, 'presence.sock'),
    prepare,
    findProgram: find,
    drivers: openLinuxRuntime,
    async checks(name) {
      const sandbox = await createSandboxFinder(bubblewrap)();
      const check: AgentCheck = sandbox.ok
        ? { check: 'sandbox', verdict: 'good', detail: 'bubblewrap can confine build steps and rehearsals' }
        : { check: 'sandbox', verdict: 'note', detail: sandbox.refusal.reason, remedy: sandbox.refusal.remedy };
      return [check, ...(await units.checks(name))];
    },
  };
}

async function prepare(directories: Directories): Promise<Outcome<unknown>> {
  const [top, paths, { uid }] = [dirname(directories.runtime), Object.values(directories), ownUser()];
  const over = Buffer.byteLength(directories.runtime) - RUNTIME_LIMIT_BYTES;
  if (over > 0) {
    const remedy = `In agent.toml, name a directory whose path is ${over} bytes shorter.`;
    return refused(refusal('socket-path-too-long', `The path ${top} is too long for the sockets in it.`, { remedy }));
  }
  // Check before creating, so that nothing is created through another user's symlink. Check again afterwards, because
  // in /tmp another user may create the path first.
  let untrusted = await new PathTrust(uid).checkAll(paths);
  if (untrusted === null) {
    await mkdir(top, { recursive: true, mode: 0o755 });
    for (const path of paths) await mkdir(path, { recursive: true, mode: 0o700 });
    untrusted = await new PathTrust(uid).checkAll(paths);
  }
  if (untrusted !== null) {
    const remedy = `Name another directory in agent.toml, or ${untrusted.mend}`;
    return refused(refusal('fleet-untrusted', `${top} is not used: ${untrusted.because}.`, { remedy }));
  }
  // Programs that run as other users must traverse these directories to reach their files.
  if (uid === 0) for (const path of [directories.runtime, directories.releases]) await chmod(path, 0o711);
  return ok(null);
}
