import type { MemberRecords } from '@idunn/replication/packages';
import type { DaemonContext } from '../context.ts';
import { admitBindings } from '../fleet/admit-bindings.ts';
import { listRecords, readRecord, readServicePlan } from '../records.ts';
import { admittedDossier } from '../verify/dossier.ts';

export const memberRecords = (context: DaemonContext): MemberRecords => ({
  hasTarget: async (service) => (await readRecord(context.store, 'target', service)) !== null,
  async admitted(service) {
    const admitted = await admittedDossier(context.store, service);
    return admitted && { plan: admitted.plan, activation: admitted.body?.document.activation };
  },
  plan: (digest) => readServicePlan(context.store, digest),
  releasesRun: async (service) =>
    (await listRecords(context.store, 'incarnation', service)).map(({ release }) => release.release),
  admitBindings: () => admitBindings(context),
});
