// Gives the region's code access to this daemon's records, bindings and ACME settings.

import { admissionsSinceMove, flipsOf, servedSite, versionOnceLive, versionToPassOn } from '@idunn/authority';
import { isStaticPlan } from '@idunn/config';
import type { MemberRecords } from '@idunn/replication/packages';
import type { DaemonContext } from '../../core/context.ts';
import { admitBindings } from '../../core/fleet/admit-bindings.ts';
import { listRecords, readDataRecords, readPlans, readRecord, readStaticPlan } from '../../core/records.ts';
import { admittedDossier } from '../../deploy/verify/dossier.ts';
import { acmeSettings, adoptAcme } from './authorities.ts';

const runningOn = async ({ store }: DaemonContext, { queue: [id] }: { readonly queue: readonly string[] }) =>
  id === undefined ? null : readRecord(store, 'transaction', id);

export const memberRecords = (context: DaemonContext): MemberRecords => ({
  hasTarget: async (service) => (await readRecord(context.store, 'target', service)) !== null,
  async admitted(service) {
    const admitted = await admittedDossier(context.store, service);
    if (admitted !== null) return { plan: admitted.plan, activation: admitted.body?.document.activation };
    const record = await readRecord(context.store, 'target', service);
    const site = record && servedSite(record);
    const plan = site && (await readStaticPlan(context.store, site.plan));
    return plan && { plan, activation: undefined };
  },
  async admittedSinceMove(service) {
    const record = await readRecord(context.store, 'target', service);
    const recent = record?.admitted ? admissionsSinceMove(record) : [];
    const plans = await readPlans(context.store, recent);
    return recent.flatMap(({ plan: digest, release }) => {
      const plan = plans[digest];
      return plan === undefined ? [] : { plan, release };
    });
  },
  async dataVersion(service, stamp) {
    const records = await readDataRecords(context.store, service);
    return records && versionToPassOn(records, stamp, await runningOn(context, records.target));
  },
  async dataVersionOnceLive(plan) {
    const records = await readDataRecords(context.store, plan.target);
    const tx = records && (await runningOn(context, records.target));
    return records === null || tx === null || isStaticPlan(plan) ? null : versionOnceLive(records, tx, plan);
  },
  plan: async (digest) => (await readRecord(context.store, 'plan', digest))?.plan ?? null,
  async releasesRun(service) {
    const record = await readRecord(context.store, 'target', service);
    const sealed = (await listRecords(context.store, 'incarnation', service)).map(({ release }) => release);
    return [...sealed, ...(record === null ? [] : flipsOf(record))].map(({ release }) => release);
  },
  admitBindings: () => admitBindings(context),
  acmeSettings: () => acmeSettings(context),
  adoptAcme: (settings) => adoptAcme(context, settings),
});
