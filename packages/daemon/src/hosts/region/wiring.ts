import { join } from 'node:path';
import { WHOLE_FLEET } from '@idunn/authority';
import type { DeepReadonly, RegionAnswer } from '@idunn/client';
import type { RegionSettings } from '@idunn/config';
import { memberSocket } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import { createRegion, isPinned, type Region, type RegionView } from '@idunn/region';
import { createBlockCopies } from '@idunn/replication/block-copies';
import { createCopies } from '@idunn/replication/copies';
import { createFileCopies, startCleanUp } from '@idunn/replication/file-copies';
import {
  createPackages,
  type PackageService,
  readRegionKey,
  readRegionKeys,
  routerKey,
} from '@idunn/replication/packages';
import { createBucket } from '@idunn/replication/s3';
import { listenForRole } from '../../access/sockets.ts';
import { FirstHomes } from './first-home.ts';
import { leftCopiesSweep } from './former-home.ts';
import { Forwarder } from './forward.ts';
import { applicantOf } from './identity.ts';
import { thisMachine } from './machine.ts';
import { memberRecords } from './member-records.ts';
import type { RegionDeps, RegionMembership } from './membership.ts';
import { newsOf, tell } from './news.ts';
import { coverageIn, OffsiteMarks } from './offsite-marks.ts';
import { optionsOf } from './options.ts';
import { Peers } from './peers.ts';
import { otherRelations } from './relations.ts';
import { afterChanges, memberStatusApi, RegionStatusApi } from './restrictions/build-status.ts';
import { setMaintenance } from './restrictions/confirm.ts';
import { ownRestrictions } from './restrictions/own.ts';
import { answered, createServices } from './services.ts';
import { bucketSettings, LAST_COPY_MS } from './settings.ts';
import { OwnSiteCopies } from './site-copies.ts';
import { snapshotsOf, storesOf } from './stores.ts';
import { OwnTroubles } from './troubles.ts';
import { unfitMemberTroubles } from './unfit-members.ts';
import { until } from './until.ts';

/** How long a command waits for the engines' background writes. */
const WRITTEN_WITHIN_MS = 10_000;

/** Wires this machine's membership in a region. Reads only local files, and makes no request to the bucket. */
export async function wireRegion(deps: RegionDeps, settings: RegionSettings): Promise<Outcome<RegionMembership>> {
  const { context, drivers, engine } = deps;
  const { clock, timers, ids } = context.machine;
  const { state, runtime } = context.directories;
  const key = await readRegionKey(state);
  if (!key.ok) return key;
  const self = await applicantOf(context, settings);
  if (!self.ok) return self;
  const made = await createBucket(bucketSettings(context, settings));
  if (!made.ok) return made;
  const bucket = made.value;

  const claims: Region['claims'] = () => region.claims();
  const host = drivers.hosts.local;
  const packages: PackageService = createPackages({
    context,
    records: memberRecords(context),
    drivers: {
      ...drivers,
      fetchImage: host.region.fetchImage,
      containers: host.region.containers,
      acme: host.region.certificates,
      router: { reloadCertificates: () => host.certificates.reload() },
    },
    bucket,
    floor: () => region.view().floor,
    afterCuts: (withinMs) => region.afterCuts(withinMs),
    members: () => region.members(),
    claims,
  });
  const services = createServices({
    engine,
    sealPackage: (service, release) => packages.local(service, release),
    dataVersion: (service, release) => packages.dataVersion(service, release),
  });
  const traffic = host.region.openTraffic({
    member: settings.machine,
    address: settings.address,
    key: routerKey(key.value),
    routeOf: (service, release) => packages.routeOf(service, release),
  });
  packages.onRekey((next) => void traffic.rekey(routerKey(next)));
  const coverageOf = (service: string) => coverageIn(context.fleet.last.fleet, service);
  const offsite = new OffsiteMarks({ bucket, me: settings.machine, claims, coverageOf });
  const own = new OwnTroubles({ bucket, traffic, offsite, timers });
  const directory = join(state, 'region-copies');
  const regionKeys = () => readRegionKeys(state);
  const ofStores = snapshotsOf(host.region, packages);
  const snapshots: typeof ofStores = {
    read: (request, signal, use) =>
      ofStores.read(request, signal, (snapshot) => {
        own.noteUnsaved(request.service, snapshot.unsaved ?? []);
        return use(snapshot);
      }),
  };
  const copies = createCopies({
    clock,
    timers,
    bucket: own.bucket,
    directory,
    runDirectory: join(runtime, 'copiers'),
    copyEveryMs: settings.copyEveryMs,
    keepMs: settings.keepMs,
    storesOf: (service) => storesOf(packages, service),
    whyStateGone: async (service) => engine.whyStateGone(service, (await packages.storesOf(service))?.state ?? null),
    async isBusy(service) {
      const read = await services.read(service);
      return read.kind === 'unknown' || (read.kind === 'seen' && read.value.busy);
    },
    isArriving: (service) => region.claims().some((claim) => claim.service === service && !claim.settled),
    mayThin: (service) => region.claims().some((claim) => claim.service === service && !claim.pinned),
    isPinned: (service) => region.claims().some((claim) => claim.service === service && isPinned(claim)),
    files: createFileCopies({ clock, timers, bucket }),
    blocks: createBlockCopies({ clock, timers, bucket, regionKeys, snapshots }),
    warn: (text) => context.log.warn({ part: 'region' }, text),
    alarm(service, problem) {
      own.alarm(service, problem);
      void tell(deps, {
        kind: 'region.alarm',
        subject: service,
        body: { refusal: problem.code, detail: problem.reason },
      });
    },
  });
  const install: typeof copies.install = async (service, request) => {
    // A secret may have changed since the preparation. Requests are held, so it is fetched beside the data.
    const [installed] = await Promise.all([copies.install(service, request), packages.takeOver(service)]);
    // Skip the record for a running service: requests are waiting, and its arrival records the state anyway.
    const runs = region.claims().some((claim) => claim.service === service && claim.wanted === 'running');
    const kept = installed.ok && !runs ? (await packages.storesOf(service))?.state : null;
    if (!kept) return installed;
    const version = await packages.dataVersion(service, request.release);
    const recorded = await answered(() => engine.moves.delivered(service, request.stamp, kept, version));
    return recorded.ok ? installed : recorded;
  };
  const halt: typeof copies.halt = async (service) => {
    const halted = await copies.halt(service);
    if (halted.ok) await host.region.serverSnapshots.drop(service);
    return halted;
  };
  const { store } = context;
  const machine = thisMachine(deps, claims, () => region.floor());
  const sites = new OwnSiteCopies(deps, packages);
  const region: Region = createRegion(
    {
      clock,
      timers,
      ids,
      store,
      bucket: own.bucket,
      copies: { ...copies, install, halt },
      services,
      packages,
      traffic,
      sites,
      machine,
      restrictions: ownRestrictions(deps, settings.machine, claims, () => region.view().floor),
    },
    optionsOf(context, self.value),
  );

  const ownClaims = () => region.claims().filter(({ home }) => home?.member === settings.machine);
  const stopCleanUp = startCleanUp({
    clock,
    timers,
    bucket,
    keepMs: settings.keepMs,
    claims: ownClaims,
    regionKeys,
    onFault: (because) => context.log.warn({ part: 'region', because }, 'the bucket was not cleaned up'),
  });

  const answerOf = (view: RegionView): DeepReadonly<RegionAnswer> => ({
    schema: 'idunn.region-view/v1',
    ...view,
    name: view.name ?? settings.name,
    bucket: { url: settings.bucket, ...view.bucket },
    troubles: [
      ...view.troubles,
      ...packages.troubles(),
      ...own.all(),
      ...unfitMemberTroubles(settings.machine, region.claims(), region.peers()),
    ],
  });
  let isStopped = false;
  const sweepLeftCopies = leftCopiesSweep(deps, packages, settings.machine);
  region.watch(() => {
    if (isStopped) return;
    void sites.dropRevoked();
    sweepLeftCopies(region.claims());
    const view = answerOf(region.view());
    // Status lists only incidents of targets and of the fleet, so report a machine's problems under the fleet.
    const isService = (subject: string): boolean => view.services.some(({ service }) => service === subject);
    engine.reportRegion(view.troubles.map((one) => (isService(one.subject) ? one : { ...one, subject: WHOLE_FLEET })));
  });
  region.subscribe((event) => {
    // Reload fleet.toml, so that `[region.end]` takes effect as soon as it is written.
    if (event.event === 'machine-silent') void context.fleet.read();
    void tell(deps, newsOf(event));
  });

  /** Services that are down here but whose claim still says `running`. Other members would start them. */
  const untold = (): string[] => ownClaims().flatMap(({ service, wanted }) => (wanted === 'running' ? service : []));
  const written = (holds: () => boolean): Promise<void> => until(context.machine, WRITTEN_WITHIN_MS, holds);

  const peers = new Peers({ timers, members: () => region.peers(), dialDaemon: traffic.dialDaemon });
  const member = { settings, region, peers, view: () => answerOf(region.view()) };
  const forwarder = new Forwarder(deps, member);
  const firstHomes = new FirstHomes(deps, region);
  const gate = await deps.memberGate();

  return ok({
    ...member,
    forwarder,
    announce: firstHomes.announce,
    others: (only) => otherRelations(deps, member, only),
    setMaintenance: (service, on, by) =>
      setMaintenance({ ...member, context, by }, drivers.routeSettings, packages, service, on),
    bucket,
    copies,
    packages,
    traffic,
    dropSites: () => sites.dropAll(),
    look: async () => answerOf(await region.look()),
    buildStatusApi(local, by, isForMember) {
      const here = afterChanges(local, () => sites.dropRevoked());
      const asking = { ...member, context, by };
      return isForMember ? memberStatusApi(asking, here) : new RegionStatusApi(asking, here);
    },
    dismissAlarms: (service) => own.dismiss(service),
    async logs() {
      const files = new Map<string, readonly string[]>();
      for (const { service } of ownClaims()) {
        const kept = (await packages.storesOf(service))?.state ?? null;
        const logs = kept?.stores.flatMap(({ kind, path }) =>
          kind === 'sqlite' ? `${join(kept.root, path)}-wal` : [],
        );
        if (logs !== undefined) files.set(service, logs);
      }
      return files;
    },
    async start() {
      await host.region.serverSnapshots.thaw();
      await listenForRole(gate, memberSocket(runtime), timers);
      await traffic.join();
      await packages.start();
      await sites.load();
      await region.start();
      own.start();
    },
    firstBeat: () =>
      written(() => region.view().machines.some(({ name, state }) => name === settings.machine && state === 'alive')),
    async end() {
      await written(() => untold().length === 0);
      if (untold().length > 0) {
        context.log.warn({ part: 'region', services: untold() }, 'the bucket does not know that these are down');
      }
      await region.stop();
      await sites.dropAll();
      await copies.end(LAST_COPY_MS);
    },
    async stop() {
      isStopped = true;
      own.stop();
      firstHomes.stop();
      forwarder.cut();
      await gate.close();
      await stopCleanUp();
      await region.stop();
      await packages.stop();
      await copies.close();
      bucket.close();
    },
  });
}
