import { realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isStaticPlan } from '@idunn/config';
import { type AttendantDriver, gitCachesOf, grantFile, removeActivations, usageOfActivations } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { auditInThread, releaseDirectory, removeBuilds } from '@idunn/release';
import { deleteState, type ServerStores, type SqliteLease, serverFor, storesFor } from '@idunn/stores';
import { measureHeadroom, measureLoad } from '@idunn/system';
import type { HostOptions } from '../options.ts';
import type { TrafficDrivers } from '../routes/open-routes.ts';
import type { Runtime } from '../runtime/port.ts';
import type { HostUpkeep, MachineUsage, TargetFiles } from './port.ts';
import { serverVersionIn } from './server-version.ts';

type UpkeepOptions = Pick<HostOptions, 'directories' | 'key' | 'keyring' | 'clock'>;

interface UpkeepDrivers extends Pick<Runtime, 'workload' | 'runner' | 'linux'> {
  readonly attendant: AttendantDriver;
  readonly lease: SqliteLease;
  readonly servers: ServerStores;
  readonly traffic: TrafficDrivers;
}

/** Deletes a target's releases, stages, pinned inputs and images. */
export async function removeTargetBuilds(
  { directories, key, clock }: UpkeepOptions,
  { runner, linux }: Pick<Runtime, 'runner' | 'linux'>,
  target: string,
  { releases, inputs }: Pick<TargetFiles, 'releases' | 'inputs'>,
): Promise<void> {
  const { keyId } = key.record;
  await removeBuilds({ target, directories, recorded: new Set(releases), keyId, inputs, runner, clock });
  await linux?.containers.forget(target);
  await linux?.containers.collectImages();
  await runner.forget?.(target);
}

async function routerUsage({ router }: TrafficDrivers): Promise<MachineUsage['router']> {
  const metrics = await router.driver.metrics();
  if (metrics.kind !== 'seen') return null;
  type Counted = Pick<(typeof metrics.value.routes)[number], 'requests' | 'failed' | 'answers'>;
  const countsOf = ({ requests, failed, answers }: Counted) => {
    const { serverErrors = 0, sumMs: latencyMs = 0, buckets = [] } = answers ?? {};
    return { requests, failed, serverErrors, latencyMs, buckets };
  };
  const routes = metrics.value.routes.map(({ route, target, ...counted }) => {
    const websites = counted.websites?.map(({ website, ...own }) => ({
      ...(website && { website }),
      ...countsOf(own),
    }));
    return { route, target, ...countsOf(counted), ...(websites && { websites }) };
  });
  return { pid: metrics.value.pid, routes };
}

export function createUpkeep(options: UpkeepOptions, drivers: UpkeepDrivers): HostUpkeep {
  const { directories, key, keyring } = options;
  const { workload, attendant, lease, servers, linux, traffic } = drivers;
  return {
    redact: (_target, activation, text) => workload.redact(activation, text),
    headroom: () => measureHeadroom(Object.values(directories)),
    load: () => measureLoad(directories.state),
    async attended(target) {
      const attendances = await attendant.attended([target]);
      return (attendances.kind === 'seen' ? attendances.value : []).map(({ activation, state, inARow, reading }) => {
        if (reading === null) return { activation, state, inARow, reading };
        const { good, said, status, body, tookMs, ageMs } = reading;
        return { activation, state, inARow, reading: { good, said, status, body, tookMs, ageMs } };
      });
    },
    async audit(_target, { plan, release, activation, sealedAtMs, skipsFiles }, signal) {
      const directory = releaseDirectory(directories.releases, release);
      const files = { directory, release, plan, keys: [key.record], sealedAtMs };
      const checks = skipsFiles ? [] : await auditInThread(files, signal);
      if (isStaticPlan(plan) || activation === undefined) return { checks, entryPlace: null, companions: [] };

      const program = plan.launch.becomes ?? plan.launch.program;
      const entry = program.kind === 'interpreter' ? join(directory, program.entry.artifact, program.entry.path) : null;
      const file = entry === null ? null : await stat(entry, { bigint: true }).catch(() => null);
      const joined = (await workload.joined?.(activation)) ?? [];
      const mainProcess = (await linux?.workload.processOf(activation)) ?? 'gone';
      return {
        checks,
        ...(mainProcess !== 'gone' && mainProcess.socket !== undefined && { socket: mainProcess.socket }),
        entryPlace: file && { device: String(file.dev), inode: String(file.ino) },
        companions: await Promise.all(
          joined.map(async (companion) => ({
            name: companion.name,
            pid: companion.pid,
            observed: await companion.observe(),
          })),
        ),
      };
    },
    ...(linux && { tryDriver: (driver) => linux.tryDriver(driver) }),
    ...(linux && {
      usage: async (activations) => ({
        router: await routerUsage(traffic),
        trees: await usageOfActivations(directories.runtime, activations),
      }),
    }),
    ...(linux && { containerWrites: (target) => linux.containers.writes(target) }),
    ...(linux && { containerData: linux.containers.data }),
    serverVersion: (_target, state) => serverVersionIn(state).catch(() => null),
    async dataBytes(_target, state, signal) {
      const sizes = await Promise.all(storesFor(servers, state).map((store) => store.bytes(state, signal)));
      return sizes.reduce((sum, bytes) => (sum === null || bytes === null ? null : sum + bytes));
    },
    releaseDirectory: async (_target, release) => releaseDirectory(directories.releases, release),
    realPaths: (_target, paths) => Promise.all(paths.map((path) => realpath(path).catch(() => null))),
    closeState: (_target, state) => lease.release(state).then(() => null),
    async removeState(_target, state) {
      await lease.release(state);
      for (const store of storesFor(servers, state)) {
        const dropped = await store.drop(state);
        if (!dropped.ok) return dropped;
      }
      // A status read may have opened a database just before it was deleted, and SQLite then leaves its log and index.
      // Later reads find no database, so one more pass after that read has ended is enough.
      await lease.release(state);
      await deleteState(state);
      return ok('erased');
    },
    async removeFiles(target, files) {
      const locked = files.state && (await serverFor(servers, files.state)?.lockOutAll(files.state));
      if (locked?.ok === false) return locked;
      await removeActivations(workload, directories.runtime, target, files.activations);
      const cleared = await linux?.workload.clearManagers(target);
      if (cleared?.ok === false) return cleared;
      if (files.withDynamicUsers !== undefined) await linux?.workload.releaseUsers(target, files.withDynamicUsers);

      await removeTargetBuilds(options, drivers, target, files);
      await removeTree(grantFile(join(directories.state, 'migrations'), target));
      await removeTree(join(directories.state, 'pushes', target));
      const caches = await gitCachesOf(join(directories.cache, 'git'), target);
      const logs = [join(directories.logs, target), ...traffic.router.files.accessFiles(target)];
      for (const path of [...logs, ...caches]) await removeTree(path);

      const reset = await traffic.settings.apply(target, {});
      if (!reset.ok) return reset;
      await keyring.remove(target);
      return ok('erased');
    },
  };
}
