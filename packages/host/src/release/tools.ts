import { readFile, realpath } from 'node:fs/promises';
import { release as kernel } from 'node:os';
import { join } from 'node:path';
import type { LaunchRequest } from '@idunn/authority';
import { createBubblewrapRunner } from '@idunn/drivers';
import { type Json, ok } from '@idunn/kernel';
import {
  type ContractPort,
  createCompiledCache,
  createContractChecker,
  createWorkbench,
  type DigestMemo,
  type ReleasePort,
} from '@idunn/release';
import type { HostOptions } from '../options.ts';
import type { LinuxDrivers } from '../runtime/port.ts';

/** The tools that run in a sandbox over sealed files: contract checkers and compilers. */
export interface Tools {
  readonly contracts: ContractPort;
  /** Also compiles, so that a compiler's refusal ends the deployment before anything starts (I7). */
  readonly seal: ReleasePort['seal'];
  /**
   * Returns a launch's compiled files, after checking them. If compiling fails, the program gets the sealed files (I9).
   */
  readonly compiled: (request: LaunchRequest) => Promise<Readonly<Record<string, string>>>;
}

export function createTools(
  { directories, settings, settingsFile, key, warn, clock, ids }: HostOptions,
  sandbox: LinuxDrivers['steps'],
  local: Pick<ReleasePort, 'seal' | 'installed'>,
  digests: DigestMemo,
): Tools {
  const { releases } = directories;
  const stages = join(directories.cache, 'tools');
  const workbench = createWorkbench({ stages, releases, ids, runner: createBubblewrapRunner({ ...sandbox, stages }) });
  const machineFacts = async (): Promise<Json> => {
    const bubblewrap = sandbox.bubblewrap();
    const features = /^(?:flags|Features|features|isa)\s*:(.*)$/m.exec(await readFile('/proc/cpuinfo', 'utf8'))?.[1];
    return {
      cpu: [process.arch, features ?? ''],
      kernel: kernel(),
      sandbox: bubblewrap === null ? null : await digests.digest(await realpath(bubblewrap)),
    };
  };
  const cache = createCompiledCache({
    releases,
    key: key.signingKey,
    clock,
    workbench,
    digests,
    machine: machineFacts,
  });
  return {
    contracts: createContractChecker(() => settings().checkers ?? {}, workbench, settingsFile),
    async seal(plan, signal, progress) {
      const sealed = await local.seal(plan, signal, progress);
      if (!sealed.ok || plan.launch?.compiled === undefined) return sealed;
      const begunMs = clock.monotonicMs();
      const compilation = await cache(plan.launch, sealed.value, signal, (text) => progress({ step: 'compile', text }));
      return compilation.ok
        ? ok({ ...sealed.value, stepsMs: sealed.value.stepsMs + clock.monotonicMs() - begunMs })
        : compilation;
    },
    async compiled({ target, launch, release }) {
      const warnTarget = (text: string): void => warn('compiled', text, target);
      const sealed = await local.installed(release);
      const files = sealed.ok ? await cache(launch, sealed.value, new AbortController().signal, warnTarget) : sealed;
      if (!files.ok) warnTarget(`it starts from the sealed files: ${files.refusal.reason}`);
      return files.ok ? files.value : {};
    },
  };
}
