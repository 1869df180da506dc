import { join } from 'node:path';
import { askedEntry, type EngineApi, type EngineEvent, WHOLE_FLEET } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { originOf, readDomain } from '../../access/page/domain-record.ts';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import type { TriedCommits } from '../../deploy/tried-commits.ts';
import { admittedOf, builtLast } from '../../deploy/verify/dossier.ts';
import { redactOn } from '../../hosts/machines/redact.ts';
import { announcer } from './announcer.ts';
import { appErrorOf } from './app-error.ts';
import { Channels } from './channels.ts';
import { notifyChecks } from './checks.ts';
import type { Message } from './message.ts';
import { createNotifiers } from './notifiers.ts';
import { notifyRoutes } from './routes.ts';
import { backupWarningMessage, ToldWarnings } from './warnings.ts';

export interface Notify {
  hasListeners(): boolean;
  hear(event: EngineEvent): void;
  tellPeople(message: Message): void;
  readonly tellBackupWarnings: (target: string, warnings: readonly string[]) => void;
  start(): void;
  stop(): Promise<void>;
  doctor(): Promise<DoctorCheck[]>;
  routes(server: FastifyInstance, parts: Pick<ApiParts, 'requester'>): void;
}

export async function wireNotify(
  context: DaemonContext,
  drivers: Drivers,
  engine: EngineApi,
  tried: TriedCommits,
): Promise<Notify> {
  const { store, machine, directories } = context;
  const { id: fleet, notify: files } = context.fleet.last.fleet;
  const wallMs = (): number => machine.clock.wallMs();
  const shared = {
    fleet,
    engine,
    timers: machine.timers,
    log: (text: string) => context.log.info({ part: 'notify' }, text),
    subjectOf: (target: string, commit: string) => drivers.subjects.of(target, commit),
    // Previews send no notifications. The author of a broken branch sees the commit's status instead.
    isMuted: (target: string) => context.fleet.last.fleet.bindings.get(target)?.binding.preview_of !== undefined,
    // These read only the records, so that one target's failing disk or proxy delays no notice of another.
    commitOf: async (target: string) => (await builtLast(store, target))?.plan.source.commit,
    async redact(target: string, text: string) {
      const activation = (await admittedOf(store, target))?.document.activation;
      return activation === undefined
        ? text
        : redactOn(drivers.hosts.on(engine.machineOf(target)), target, activation, text);
    },
  };
  const logsOf = (service: string) => drivers.hosts.on(engine.machineOf(service)).logs;
  const notifiers = createNotifiers({
    ...shared,
    appErrorOf: (event) => appErrorOf({ ...shared, store, logsOf }, event),
  });
  // The dashboard's origin, read from the settings, because the first notices are sent before the page listens.
  async function pageOrigin(): Promise<string | null> {
    const domain = await readDomain(store);
    if (domain !== null) return originOf(domain);
    const origin = context.fleet.last.fleet.page?.origin;
    return origin ? new URL(origin).origin : null;
  }
  const announce = announcer({
    ...shared,
    triedCommit: (id) => tried.of(id),
    announce: (message, mustArrive) => (mustArrive ? notifiers.tellPeople(message) : notifiers.announce(message)),
  });
  const told = new ToldWarnings();
  const file = join(directories.state, 'notify.json');
  const own = { file, notifiers, wallMs, uid: machine.user.uid, freshId: () => machine.ids.fresh('inc') };
  const channels = new Channels({ ...shared, ...own, pageOrigin }, files);
  const first = await channels.list();
  // The services matter more than this file, so the daemon starts without it.
  if (!first.ok) context.log.warn({ part: 'notify' }, first.refusal.reason);

  return {
    hasListeners: () => notifiers.hasListeners(),
    hear(event) {
      notifiers.hear(event);
      const isWanted = notifiers.hasListeners();
      if (event.target !== OBSERVER_TARGET && isWanted && !shared.isMuted(event.target)) announce(event);
    },
    tellPeople: (message) => notifiers.tellPeople(message),
    tellBackupWarnings(target, warnings) {
      if (told.note(target, 'backup', warnings)) notifiers.tellPeople(backupWarningMessage(fleet, target, warnings));
    },
    start: () => notifiers.start(),
    stop() {
      notifiers.stop();
      return channels.stop();
    },
    async doctor() {
      const listed = await channels.list();
      if (listed.ok) return notifyChecks(listed.value);
      return [{ check: 'notifications', verdict: 'bad', detail: listed.refusal.reason, remedy: listed.refusal.remedy }];
    },
    routes: (server, parts) =>
      notifyRoutes(server, parts, channels, (kind, name, by) => {
        notifiers.start();
        const entry = askedEntry(by, { kind, subject: WHOLE_FLEET, atMs: wallMs(), body: { name } });
        return store.commit({ mutations: [], history: [entry] });
      }),
  };
}
