import { type EngineApi, MachineSilent, servedSite, WHOLE_FLEET } from '@idunn/authority';
import { podContractOf, type RouteContract, websitesOf } from '@idunn/config';
import type { CertificatePort } from '@idunn/host';
import { DASHBOARD, dashboardRoute, readDomain } from '../../access/page/domain-record.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readStaticPlan } from '../../core/records.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { CertificateKeeper, type CertifiedRoute, type KeptName } from './renewer.ts';
import { Wildcards } from './wildcards.ts';

const ADDRESSES_SHOWN = 6;

/** One keeper for each machine. Each machine places its own orders, because its router answers the challenges. */
export function certificateKeepers(context: DaemonContext, hosts: Hosts, engine: EngineApi) {
  const { fleet, machine, store, log } = context;
  const keepers = new Map<string, CertificateKeeper>();
  const wildcards = new Wildcards(context, hosts, {
    report,
    orderEnded() {
      for (const keeper of keepers.values()) keeper.follow([], false);
    },
  });
  /** The dashboard and the wildcards share one incident. */
  const sharedDetails = new Map<string, string | null>();

  function report(target: string, detail: string | null): void {
    if (target !== DASHBOARD && target !== WHOLE_FLEET) return engine.reportCertificates(target, detail);
    sharedDetails.set(target, detail);
    engine.reportCertificates(WHOLE_FLEET, [...sharedDetails.values()].filter(Boolean).join(' ') || null);
  }

  async function routeOf(target: string, machineName: string): Promise<RouteContract | null> {
    if (target === DASHBOARD) {
      const domain = machineName === machine.name ? await readDomain(store) : null;
      return domain && dashboardRoute(domain);
    }
    const record = await readRecord(store, 'target', target);
    const flip = record && servedSite(record);
    const plan = flip ? await readStaticPlan(store, flip.plan) : (await admittedDossier(store, target))?.plan;
    // In a cluster, cert-manager orders the certificates.
    if (plan) return plan.machine === machineName && podContractOf(plan.launch) === null ? plan.route : null;
    // Records that were restored from a backup may lack a site that is still served, so ask the host for its route.
    return machineName === machine.name ? hosts.local.routeOfSite(target) : null;
  }

  function createKeeper(name: string): CertificateKeeper {
    const port = (): CertificatePort => {
      const { certificates } = hosts.on(name);
      if (certificates === undefined) throw new MachineSilent(name);
      return certificates;
    };
    return new CertificateKeeper({
      acme: {
        read: async (...args) => port().read(...args),
        order: async (...args) => port().order(...args),
        noteFailure: async (...args) => port().noteFailure(...args),
        close: () => hosts.local.certificates.close(),
      },
      authority: () => fleet.last.fleet.acme ?? null,
      websitesOf: async (target) => websitesOf(await routeOf(target, name)),
      reload: async () => (await port().reload()).ok,
      report,
      wildcards: { look: () => wildcards.look(), copy: (wildcard, host) => wildcards.copy(wildcard, host, name) },
      whereIs: async (route) =>
        whereIs(
          route,
          (await hosts
            .on(name)
            .certificates?.addresses()
            .catch(() => [])) ?? [],
        ),
      clock: machine.clock,
      timers: machine.timers,
      log: (text) => log.info({ part: 'certificates', machine: name }, text),
    });
  }

  return {
    wildcards,
    /** Passes every target to every machine's keeper, because a target may have moved. */
    follow(targets: readonly string[], isDeployed: boolean): void {
      for (const name of new Set(targets.map((target) => engine.machineOf(target)))) {
        if (!keepers.has(name)) keepers.set(name, createKeeper(name));
      }
      for (const keeper of keepers.values()) keeper.follow(targets, isDeployed);
    },
    /** The names of a silent machine are left out. Throws `MachineSilent` if `renew` may be one of them. */
    async look(renew?: string): Promise<readonly KeptName[]> {
      const orSilence = (fault: unknown) => (fault instanceof MachineSilent ? fault : Promise.reject(fault));
      const answers = await Promise.all(
        [wildcards, ...keepers.values()].map((keeper) => keeper.look(renew).catch(orSilence)),
      );
      const names = answers.flatMap((answer) => (answer instanceof MachineSilent ? [] : answer));
      const silence = answers.find((answer) => answer instanceof MachineSilent);
      if (silence && renew !== undefined && !names.some(({ name }) => name === renew)) throw silence;
      return names;
    },
    async stop(): Promise<void> {
      await Promise.all([wildcards, ...keepers.values()].map((keeper) => keeper.stop()));
    },
  };
}

function whereIs({ listen, redirect }: CertifiedRoute, addresses: readonly string[]): string {
  const places = [listen ?? [], redirect ?? []].flat().map(({ host, port }) => `${host}:${port}`);
  const machine = addresses.length === 0 ? '' : `; this machine has ${addresses.slice(0, ADDRESSES_SHOWN).join(', ')}`;
  return `The route listens on ${places.join(' and ')}${machine}.`;
}
